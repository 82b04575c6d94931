import { setTimeout as sleep } from 'node:timers/promises';
import type { RolloutResource } from '../../src/api/sites/rollout.ts';
import { realName } from '../../src/settings/dotted-names.ts';
import { exactDuration, parseDuration } from '../../src/text/duration.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';

/** The office checks the sites' architectures and stacks first. For most apps that takes seconds. */
const PREPARE_MS = 60_000;
const LOOK_MS = 500;

export default defineCommand({
  ofApp: true,
  args: {
    quantities: { is: 'rest', summary: 'dynos at each site, such as web=2 (default: as in this cluster)' },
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
    retry: { kind: 'boolean', summary: 'start the rollout again from the first sites' },
    off: { kind: 'boolean', summary: 'stop the app at all sites, and keep their data' },
    kith: { kind: 'boolean', summary: 'apply the flags to upgrades of Kith instead of an app' },
  },
  details:
    'From now on, each release goes to the first sites, and then to the others in waves. A failure halts the rollout. ' +
    'Separate several sites with commas. A flag that you omit keeps its last value.',
  examples: [
    'kith sites:deploy --first leeds',
    'kith sites:deploy web=2 --at "* 2-4 * * *"',
    'kith sites:deploy --skip york',
  ],
  async run(context) {
    const { api, screen, flags, args } = context;
    const [to, first, skip] = [namesIn(flags.to), namesIn(flags.first), namesIn(flags.skip)];
    const ofApp = {
      ...(flags.at !== undefined && { at: flags.at === 'any' ? null : flags.at }),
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
      throw new UsageError('--at and numbers of dynos apply only to apps');

    const path = flags.kith
      ? ('/kith/upgrade/rollout' as const)
      : (`/kith/apps/${encodeURIComponent(await context.app())}/rollout` as const);
    const before = await api.get(path);
    let rollout = before;
    // A retry alone needs fewer rights than a change.
    if (hasSettings || !flags.retry) {
      const skipped = skip && { skip: skip.join() === 'none' ? [] : [...before.skip, ...skip] };
      rollout = await api.patch(path, { enabled: !flags.off, ...settings, ...skipped });
    }
    if (flags.retry) rollout = await api.post(`${path}/retries`);
    if (!screen.isJson && !flags.off) printPlan(context, rollout, before);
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
    return rollout.state === 'halted' ? 1 : 0;
  },
});

function printPlan({ screen }: Context, rollout: RolloutResource, before: RolloutResource): void {
  const { name, first, to, skip, at, wait_seconds: seconds, shared_vars: vars, left_out: leftOut } = rollout;
  const wait = seconds > 0 ? ` for ${exactDuration(seconds)}` : '';
  screen.line(
    `${name} goes to ${to?.join(', ') ?? 'all sites'}. Each release must first be live at ${first.join(', ')}${wait}`,
  );
  if (at !== null) screen.line(`Sites switch at: ${at}`);
  if (skip.length > 0) screen.line(`Skipped: ${skip.join(', ')}`);
  for (const thing of leftOut) screen.warn(`Sites do not get the app's ${thing}`);
  if (before.state !== 'off' && before.to?.join() === to?.join()) return;
  if (vars.length > 0) screen.line(`These sites can read the config vars ${vars.map(realName).join(', ')}`);
}

function namesIn(values: readonly string[]): string[] | undefined {
  return values.length === 0
    ? undefined
    : values.flatMap((value) => value.split(',')).map((name) => name.trim());
}

function parseQuantity(word: string): readonly [string, number] {
  const [, type, quantity] = /^([^=]+)=(\d+)$/.exec(word) ?? [];
  if (type === undefined)
    throw new UsageError(`Expected TYPE=NUMBER, got "${word}"`, 'To name sites, use --first or --to');
  return [type, Number(quantity)];
}

function parseWait(text: string): number {
  const seconds = parseDuration(text);
  if (seconds === null)
    throw new UsageError(`Expected a time such as 90s, 10m or 1d for --wait, got "${text}"`);
  return seconds;
}
