/*
 * The API's sentences keep Heroku's words, because clients compare them. This rewrites them for people.
 * Commands in backticks and users' text in quotes stay as they are.
 */
import { ALL_ENGINES } from '../../src/lib/databases/engines.ts';
import type { AddonResource } from '../../src/api/addons/addon.ts';
import { capitalised, formatMoment, formatRelative } from './format.ts';

/** `at` is the exact time that `text` stands for. */
export type PlainPart = { readonly text: string; readonly at?: string; readonly isCode?: true };

type KnownAddon = Pick<AddonResource, 'name' | 'config_vars'> & {
  readonly app: { readonly name: string };
  readonly addon_service: { readonly name: string };
};

/** SQL databases are simply "the database". */
const NOUNS = new Map<string, string>(
  ALL_ENGINES.map(({ provider, title, hasDumpBackups }) => [provider, hasDumpBackups ? 'database' : title]),
);
const PROVIDERS = `(?:${[...NOUNS.keys()].join('|')})`;
const GENERATED_NAME = /^([a-z][\w-]*)-[a-z]+-\d{5}$/;
const BY_PROVIDER = /^([\w-]+)@addons\.heroku\.com$/;
const TOKENS = new RegExp(
  [
    '`(?<code>[^`]+)`',
    `(?:\\b(?:[Tt]he )?(?:[Aa]dd-on|[Dd]atabase) )?(?<quote>"?)(?<![\\w/.:=-])(?<addon>@ref:[\\w-]+|${PROVIDERS}-[a-z]+-\\d{5})(?![\\w/-])\\k<quote>(?: of (?<mark>"?)(?<owner>[a-z][\\w~-]*)\\k<mark>)?(?: \\(${PROVIDERS}\\))?`,
    '(?<user>[\\w-]+@addons\\.heroku\\.com)',
    '(?:\\b(?<lead>[Aa]t|on|since) )?(?<=^|[ (])(?<time>\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z)',
    '"[^"]*"',
  ].join('|'),
  'g',
);
/** Whole descriptions of releases, which may stand between `v3: ` and ` (went live)`. They have no field for their kind. */
const RELEASES: readonly (readonly [RegExp, string])[] = [
  [/(^|: )Enable Logplex(?=$| \()/, '$1Start collecting logs'],
  [/(^|: )Attach ([^()]+) \((@ref:[\w-]+)\)(?=$| \()/, '$1Attach $3 as $2'],
  [/(^|: )Detach [^()]+ \((@ref:[\w-]+)\)(?=$| \()/, '$1Detach $2'],
  [/(^|: )(@ref:[\w-]+) completed provisioning, setting ([^()]+)\.(?=$| \()/, '$1Set $3 for $2'],
  [/(^|: )(@ref:[\w-]+) completed provisioning\.(?=$| \()/, '$1Set up $2'],
  [new RegExp(`(^|: )Update ([\\w, ]+) by ${PROVIDERS}(?=$| \\()`), '$1Update the address of $2'],
];

let addons: readonly KnownAddon[] = [];

/** The shell calls this with the add-ons that the token can see. */
export function setAddons(all: readonly KnownAddon[] | null): void {
  addons = all ?? [];
}

/** `shop's database` for a generated name. A name that a person chose stays. `owner` stands in once the add-on is gone. */
export function plainAddon(name: string, owner?: string): string {
  const service = GENERATED_NAME.exec(name)?.[1];
  if (service === undefined) return name;
  const known = addons.find((each) => each.name === name);
  const app = known?.app.name ?? owner;
  const noun = NOUNS.get(service) ?? (known?.addon_service.name === service ? service : undefined);
  if (noun === undefined) return name;
  if (app === undefined) return `the ${noun}`;
  const hasTwin = addons.some(
    (each) =>
      each !== known &&
      each.app.name === app &&
      (NOUNS.get(each.addon_service.name) ?? each.addon_service.name) === noun,
  );
  if (!hasTwin) return `${app}'s ${noun}`;
  if (known === undefined) return `${app}'s former ${noun}`;
  return `${app}'s ${noun} (${known.config_vars[0] ?? name.slice(service.length + 1)})`;
}

/** `PostgreSQL server` for the app that runs it. Other apps keep their names. */
export function plainApp(name: string): string {
  const engine = ALL_ENGINES.find(({ provider }) => provider === name);
  return engine === undefined ? name : `${engine.title} server`;
}

/** The author of a change: `Kith` for its own work, the add-on for a provider's, or else the person. */
export function plainUser(user: string): string {
  const service = BY_PROVIDER.exec(user)?.[1];
  if (service !== undefined) return NOUNS.has(service) ? 'Kith' : `the ${service} add-on`;
  return user === 'kith' || user === 'local@kith' ? 'Kith' : user;
}

/** Rewrites a sentence from the API. `Prose` does this by itself, and adds the exact times as titles. */
export const plainWords = (text: string, now = Date.now()): string =>
  plainParts(text, now)
    .map((part) => (part.isCode ? `\`${part.text}\`` : part.text))
    .join('');

export function plainParts(original: string, now: number): readonly PlainPart[] {
  const text = RELEASES.reduce((sofar, [pattern, plain]) => sofar.replace(pattern, plain), original);
  const parts: PlainPart[] = [];
  let from = 0;
  for (const { 0: whole, index, groups = {} } of text.matchAll(TOKENS)) {
    parts.push({ text: text.slice(from, index) }, partOf(whole, groups, now));
    from = index + whole.length;
  }
  return [...parts, { text: text.slice(from) }].filter((part) => part.text !== '');
}

function partOf(whole: string, groups: Readonly<Record<string, string | undefined>>, now: number): PlainPart {
  const { code, addon, owner, user, lead, time } = groups;
  if (code !== undefined) return { text: code, isCode: true };
  if (user !== undefined) return { text: plainUser(user) };
  if (addon !== undefined) {
    const name = addon.replace('@ref:', '');
    const plain = plainAddon(name, owner);
    if (plain === name) return { text: whole.replace('@ref:', '') };
    return { text: /^[A-Z]/.test(whole) ? plain.replace(/^the /, 'The ') : plain };
  }
  if (time === undefined || Number.isNaN(Date.parse(time))) return { text: whole };
  return { text: timeAfter(lead, Date.parse(time), now), at: time };
}

/** Only "at", "on" and "since" give way. "Until in 2 hours" is not English, and "the backup of" needs its exact time. */
function timeAfter(lead: string | undefined, time: number, now: number): string {
  const relative = formatRelative(time, now);
  if (lead === undefined) return formatMoment(time);
  if (lead === 'at' || lead === 'on') return relative;
  if (lead === 'At') return capitalised(relative);
  return relative.endsWith(' ago') ? `for ${relative.replace(' ago', '')}` : `since ${formatMoment(time)}`;
}
