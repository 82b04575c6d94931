import { setTimeout as sleep } from 'node:timers/promises';
import type { RolloutResource } from '../../src/api/sites/rollout.ts';
import { realName } from '../../src/lib/settings/dotted-names.ts';
import { exactDuration, parseDuration } from '../../src/lib/text/duration.ts';
import { CliError, UsageError } from '../lib/line/cli-error.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';
import { stoppedSites } from '../../src/api/sites/stopped-sites.ts';
import { confirmStops } from '../lib/sites/stops.ts';
import { keyValue } from '../../src/lib/text/overridden.ts';

/** The office checks the sites' architectures and stacks first. For most apps that takes seconds. */
const PREPARE_MS = 60_000;
const LOOK_MS = 500;

export default defineCommand({
  ofApp: true,
  args: {
    quantities: {
      is: 'rest',
      summary: 'dynos at each site, such as web=2 (default: as in this cluster)',
      pairs: keyValue,
    },
  },
  flags: {
    first: { kind: 'list', value: 'SITES', summary: 'sites that try each release before the others' },
    to: { kind: 'list', value: 'SITES', summary: 'the only sites that run the app, or "all" (default)' },
    wait: { value: 'TIME', summary: 'how long a release must be live at the first sites (default: 10m)' },
    at: { value: 'CRON', summary: 'when a site may switch, in its time zone, or "any" (default)' },
    skip: {
      kind: 'list',
      value: 'SITES',
      summary: 'add sites that neither delay nor halt a rollout, or "none"',
    },
    hold: {
      kind: 'list',
      value: 'SITES',
      summary: 'keep sites on their release, or on an approved one: york=v7',
      pairs: (word) => word.split(',').flatMap((each) => keyValue(each)),
    },
    unhold: { kind: 'list', value: 'SITES', summary: 'let held sites follow the rollout again' },
    'go-back': {
      value: 'WHEN',
      summary: 'when a site leaves a failed release: "always", or "safe" to spare volumes (default)',
    },
    retry: { kind: 'boolean', summary: 'start the rollout again from the first sites' },
    off: { kind: 'boolean', summary: 'stop the app at all sites, and keep their data' },
    kith: { kind: 'boolean', summary: 'apply the flags to upgrades of Kith instead of an app' },
    confirm: confirmFlag('APP', 'app name, to stop it at sites without a question'),
  },
  details:
    'From now on, each release goes to the first sites, and then to the others in waves. A failure halts the rollout. ' +
    'Separate several sites with commas. A flag that you omit keeps its last value.',
  examples: [
    'kith sites:deploy --first leeds',
    'kith sites:deploy web=2 --at "* 2-4 * * *"',
    'kith sites:deploy --skip york',
    'kith sites:deploy --hold york',
  ],
  async run(context) {
    const { api, screen, flags, args } = context;
    const [to, first, skip] = [namesIn(flags.to), namesIn(flags.first), namesIn(flags.skip)];
    const holds = parseHolds(namesIn(flags.hold) ?? [], namesIn(flags.unhold) ?? []);
    const ofApp = {
      ...(holds && { holds }),
      ...(flags.at !== undefined && { at: flags.at === 'any' ? null : flags.at }),
      ...(flags['go-back'] !== undefined && { always_go_back: parseGoBack(flags['go-back']) }),
      ...(args.quantities.length > 0 && {
        quantities: Object.fromEntries(args.quantities.map(parseQuantity)),
      }),
    };
    const settings = {
      ...ofApp,
      ...(to && { to: to.join() === 'all' ? null : to }),
      ...(first && { first }),
      ...(flags.wait !== undefined && { wait_seconds: parseWait(flags.wait) }),
    };
    const hasSettings = Object.keys(settings).length > 0 || skip !== undefined;
    if (flags.off && (hasSettings || flags.retry))
      throw new UsageError(
        '--off applies to all sites, and takes no other setting',
        'To stop at some sites, name the others with --to',
      );
    if (flags.kith && Object.keys(ofApp).length > 0)
      throw new UsageError('--at, --go-back, --hold, --unhold and numbers of dynos apply only to apps');

    const path = flags.kith
      ? ('/kith/upgrade/rollout' as const)
      : (`/kith/apps/${encodeURIComponent(await context.app())}/rollout` as const);
    const before = await api.get(path);
    if ('always_go_back' in ofApp && before.always_go_back === undefined)
      throw new CliError('This agent is too old for --go-back', { hint: 'See `kith help upgrade`' });
    // A hold alone must not start an app that was turned off.
    const isOnlyHold = Object.keys(settings).join() === 'holds' && skip === undefined && !flags.retry;
    const change = { ...settings, ...(!isOnlyHold && { enabled: !flags.off }) };
    await confirmStops(context, before.name, stoppedSites(before, change), flags.confirm);
    const isOnlyTiming =
      hasSettings &&
      Object.keys(settings).every((key) => ['holds', 'at', 'wait_seconds', 'always_go_back'].includes(key));
    let rollout = before;
    // A retry alone needs fewer rights than a change.
    if (hasSettings || !flags.retry) {
      const skipped = skip && { skip: skip.join() === 'none' ? [] : [...before.skip, ...skip] };
      rollout = await api.patch(path, { ...change, ...skipped });
    }
    if (flags.retry) rollout = await api.post(`${path}/retries`);
    if (!screen.isJson && !flags.off) printPlan(context, rollout, before, isOnlyTiming);
    for (const end = Date.now() + PREPARE_MS; rollout.state === 'preparing' && Date.now() < end;) {
      await sleep(LOOK_MS);
      rollout = await api.get(path);
    }
    if (screen.isJson) screen.json(rollout);
    else if (!flags.off) screen.line(`${rollout.message}. See \`kith sites\``);
    else
      screen.line(
        flags.kith
          ? 'Upgrades of Kith no longer go to sites'
          : `The sites stop ${rollout.name}, and keep its data`,
      );
    return rollout.state === 'halted' && !isOnlyHold ? 1 : 0;
  },
});

function printPlan(
  { screen }: Context,
  rollout: RolloutResource,
  before: RolloutResource,
  isOnlyTiming: boolean,
): void {
  const { name, first, to, skip, at, wait_seconds: seconds, shared_vars: vars, left_out: leftOut } = rollout;
  const wait = seconds > 0 ? ` for ${exactDuration(seconds)}` : '';
  screen.line(
    `${name} goes to ${to?.join(', ') ?? 'all sites'}. Each release must first be live at ${first.join(', ')}${wait}`,
  );
  if (at !== null) screen.line(`Sites switch at: ${at}`);
  if (rollout.always_go_back === true) screen.line('Sites always go back from a failed release');
  if (skip.length > 0) screen.line(`Skipped: ${skip.join(', ')}`);
  if (before.state === 'off' || !isOnlyTiming)
    for (const thing of leftOut) screen.warn(`Sites do not get the app's ${thing}`);
  for (const [site, release] of Object.entries(rollout.holds)) screen.line(`Held: ${site} on ${release}`);
  if (before.state !== 'off' && before.to?.join() === to?.join()) return;
  if (vars.length > 0) screen.line(`These sites can read the config vars ${vars.map(realName).join(', ')}`);
}

function namesIn(values: readonly string[]): string[] | undefined {
  return values.length === 0
    ? undefined
    : values.flatMap((value) => value.split(',')).map((name) => name.trim());
}

function parseHolds(
  held: readonly string[],
  freed: readonly string[],
): Record<string, string | null> | undefined {
  const holds = new Map<string, string | null>(freed.map((site) => [site, null]));
  for (const word of held) {
    const [, site, number] = /^([^=]+)(?:=v?(\d[\w.]*))?$/.exec(word) ?? [];
    if (site === undefined) throw new UsageError(`Expected SITE or SITE=RELEASE for --hold, got "${word}"`);
    if (freed.includes(site)) throw new UsageError(`Use either --hold or --unhold for "${site}"`);
    holds.set(site, number === undefined ? 'current' : `v${number}`);
  }
  return holds.size === 0 ? undefined : Object.fromEntries(holds);
}

function parseQuantity(word: string): readonly [string, number] {
  const [, type, quantity] = /^([^=]+)=(\d+)$/.exec(word) ?? [];
  if (type === undefined)
    throw new UsageError(`Expected TYPE=NUMBER, got "${word}"`, 'To name sites, use --first or --to');
  return [type, Number(quantity)];
}

function parseGoBack(text: string): boolean {
  if (text === 'always' || text === 'safe') return text === 'always';
  throw new UsageError(`Expected "always" or "safe" for --go-back, got "${text}"`);
}

function parseWait(text: string): number {
  const seconds = parseDuration(text);
  if (seconds === null)
    throw new UsageError(`Expected a time such as 90s, 10m or 1d for --wait, got "${text}"`);
  return seconds;
}
