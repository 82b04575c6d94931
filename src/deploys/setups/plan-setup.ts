import { dequal } from 'dequal';
import type { FormationResource } from '../../api/dynos/formation.ts';
import { LOCKED_LOGIN, unlockHint } from '../../ledger/traffic/locked-login.ts';
import { nameApp } from '../../lib/text/name-app.ts';
import { visibleText } from '../../lib/text/visible-text.ts';
import { appPath, kithPath, unless } from './api-calls.ts';
import { formationOf } from './describe-app.ts';
import { isLoginRule, type KithFields } from './kith-fields.ts';
import { partsOf } from './parts.ts';
import { planBasics, type PlannedApp } from './plan-basics.ts';
import { readKith } from './read-kith.ts';
import { STAGES } from './setup-types.ts';
import type { AppSetup, Change, Part, Secrets, SetupPlan, SetupReader } from './setup-types.ts';

type Fields = Readonly<Record<string, unknown>>;

/** Compares a set-up with an app, which need not exist yet. It only reads, and only what `wanted` names gets a change. */
export async function planSetup(
  api: SetupReader,
  app: PlannedApp,
  wanted: AppSetup,
  secrets: Secrets = {},
): Promise<SetupPlan> {
  const isNew = app.isNew === true;
  const [kith, formation, basics] = await Promise.all([
    isNew ? {} : readKith(api, app.name),
    isNew ? [] : api.get(`${appPath(app.name)}/formation`),
    planBasics(api, app, wanted, secrets),
  ]);
  const scalable = scalableTypes(wanted, formation, kith);
  const aimed = { ...wanted, formation: scalable.formation, kith: withKnownLogin(wanted.kith, kith) };
  const present = { kith, formation: formationOf(formation) };
  const plans: readonly Partial<SetupPlan>[] = [
    ...basics,
    compareParts(partsOf(aimed, secrets), partsOf(present)),
    { warnings: [...scalable.warnings, ...(await lockWarnings(api, app, aimed.kith, kith, secrets))] },
  ];
  const changes = plans.flatMap((each) => each.changes ?? []);
  const texts = (field: 'kept' | 'warnings'): readonly string[] =>
    plans.flatMap((each) => each[field] ?? []).map((text) => visibleText(nameApp(text, app.name)));
  return {
    changes: STAGES.flatMap((stage) => changes.filter((each) => each.stage === stage)).map((each) => ({
      ...each,
      title: visibleText(each.title),
    })),
    kept: texts('kept'),
    warnings: texts('warnings'),
    missing: plans.flatMap((each) => each.missing ?? []),
  };
}

export function compareParts(wanted: readonly Part[], present: readonly Part[]): Omit<SetupPlan, 'missing'> {
  const have = new Map(present.map((part) => [part.key, part]));
  const changes: Change[] = [];
  const warnings: string[] = [];
  const kept: string[] = [];
  for (const part of wanted) {
    const before = have.get(part.key);
    have.delete(part.key);
    if (before !== undefined) kept.push(...keptWithin(part, before));
    if (isMet(part, before?.value)) continue;
    const obstacle = part.obstacle?.(before?.value) ?? null;
    if (obstacle === null) changes.push(changeOf(part, before));
    else warnings.push(`Left out: ${part.title}. ${obstacle}`);
  }
  for (const { key, title, shown, removal } of have.values()) {
    // The code declares process types, and a login's note is about the file.
    if (key.startsWith('formation:')) continue;
    const text = shown === undefined || key.startsWith('rule:basic-auth:') ? title : `${title}: ${shown}`;
    kept.push(removal === undefined ? text : `${text} (\`kith ${removal} -a APP\`)`);
  }
  return { changes, kept, warnings };
}

function isMet({ value, isPartial, isMet: ownTest }: Part, present: unknown): boolean {
  if (ownTest !== undefined) return ownTest(present);
  if (present === undefined || isPartial !== true) return dequal(value, present);
  // The API leaves out what is false or empty.
  const plain = (field: unknown): unknown => (field === '' || dequal(field, {}) ? null : (field ?? null));
  return Object.entries(value as Fields).every(([key, field]) => {
    const found = (present as Fields)[key];
    return (
      field === undefined ||
      dequal(plain(field), plain(found)) ||
      (found === undefined && isBlank(key, field))
    );
  });
}

function isBlank(key: string, field: unknown): boolean {
  return /^(?:open|networks|links|watch)$/.test(key) && (field === false || dequal(field, []));
}

/** What stays of a part that both sides have. */
function keptWithin({ key, title, value }: Part, before: Part): readonly string[] {
  const names = (each: unknown): readonly string[] =>
    key === 'rule:deny'
      ? String(each).split(',')
      : key.startsWith('container:')
        ? Object.keys(each as Fields)
        : [];
  const others = names(before.value).filter((name) => !names(value).includes(name));
  return others.length === 0 ? [] : [`${title}: ${others.join(', ')}`];
}

function changeOf(part: Part, before: Part | undefined): Change {
  const { key, title, shown, stage = 'before', isVital = false, consent = null } = part;
  const from = before?.shown === undefined || before.shown === shown ? '' : ` (now ${before.shown})`;
  return {
    key,
    title: `${before === undefined ? 'Set up' : 'Change'} ${title}${shown === undefined ? '' : `: ${shown}`}${from}`,
    stage,
    isVital,
    consent,
    async apply(target) {
      const result = (await part.set(target, before?.value)) as {
        readonly warnings?: readonly string[];
      } | null;
      return result?.warnings ?? [];
    },
  };
}

/** A login that the file has only by name must not replace one that works. */
function withKnownLogin(wanted: KithFields, present: KithFields): KithFields {
  const rules = Object.entries(wanted.routing ?? {});
  const logins = Object.keys(present.routing ?? {}).filter(isLoginRule);
  const isStandIn = ([key, value]: (typeof rules)[number]): boolean =>
    value === null && (key === 'forward-auth' || key === LOCKED_LOGIN.key || logins.includes('forward-auth'));
  return logins.length === 0
    ? wanted
    : { ...wanted, routing: Object.fromEntries(rules.filter((rule) => !isStandIn(rule))) };
}

/** A set-up does not start a stopped app, and cannot scale a type that the code lacks. */
function scalableTypes(
  { formation = {}, kith }: AppSetup,
  present: readonly FormationResource[],
  { image }: KithFields,
): Required<Pick<AppSetup, 'formation'>> & Pick<SetupPlan, 'warnings'> {
  const now = formationOf(present);
  const isStopped =
    present.every(({ quantity }) => quantity === 0) &&
    Object.values(now).some(({ quantity }) => quantity > 0);
  const declared = [...Object.keys(now), ...Object.keys(kith.image?.types ?? {})];
  const isUnknown = present.length === 0 || (kith.image !== undefined && image === undefined);
  const warnings: string[] = [];
  const types = Object.entries(formation).filter(([type, { quantity, size }]) => {
    if (!isUnknown && !declared.includes(type)) {
      warnings.push(`The formation has "${type}", which the deployed code does not declare`);
      return false;
    }
    if (!isStopped || (now[type]?.quantity === quantity && [null, now[type].size].includes(size)))
      return true;
    warnings.push(`The app is stopped, so ${type} keeps its scale`);
    return false;
  });
  return { formation: Object.fromEntries(types), warnings };
}

async function lockWarnings(
  api: SetupReader,
  app: PlannedApp,
  { routing: wanted = {} }: KithFields,
  { routing: present = {} }: KithFields,
  { logins = {} }: Secrets,
): Promise<readonly string[]> {
  const keys = Object.keys(wanted).filter((key) => wanted[key] === null);
  const stored = keys.some((key) => key in present)
    ? await unless([403], api.get(`${kithPath(app.name)}/routing/hashes`))
    : null;
  return keys
    .filter((key) => (key in present ? stored?.rules[key] === LOCKED_LOGIN.hash : logins[key] === undefined))
    .map((key) =>
      key === 'forward-auth' || key === LOCKED_LOGIN.key
        ? `The file lacks the app's login, so nobody can sign in. ${unlockHint(app.name)}`
        : `${key.slice('basic-auth:'.length)} cannot sign in until you run \`kith routing:set ${key}=PASSWORD -a APP\``,
    );
}
