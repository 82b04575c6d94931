import { setTimeout as sleep } from 'node:timers/promises';
import { REBUILDING } from '../../../../src/api/hosts/rebuilding.ts';
import type { UpgradeResource } from '../../../../src/api/hosts/upgrade.ts';
import { isOpen } from '../../../../src/hosts/upgrades/finish/step-lists.ts';
import { isNewerRelease } from '../../../../src/ledger/upgrades/older-build.ts';
import { ApiError, CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { printStepsInShort } from './print-steps.ts';

export const NO_WAIT = { kind: 'boolean', summary: 'start the upgrade and return' } as const;
const REBUILD_LINE_MS = 10_000;
const STALLED_MS = 15 * 60_000;

export function printUpgrade(context: Context, upgrade: UpgradeResource): void {
  const { screen } = context;
  for (const warning of upgrade.warnings ?? []) screen.warn(warning);
  if (screen.isJson) return screen.json(upgrade);
  const { version, state, hosts } = upgrade;
  const done = hosts.filter((host) => host.state === 'done').length;
  const isUnfinished = state === 'done' && upgrade.upgrade_steps?.steps.some(isOpen) === true;
  const verdict = isUnfinished && screen.isForPerson ? 'installed, with steps left' : state;
  screen.heading(
    state === 'none'
      ? 'No upgrade is in progress'
      : `Upgrade to ${version}: ${verdict} (${done} of ${hosts.length} hosts upgraded)`,
  );
  screen.table(
    ['Host', 'Version', 'State', 'Note'],
    hosts.map((host) => [host.name, host.version ?? '', host.state, host.note]),
  );
  if (upgrade.key != null) screen.line(`Packages must be signed by ${upgrade.key}`);
  if (state !== 'rolling') printReleases(context, upgrade);
  if (state !== 'rolling') printStepsInShort(context, upgrade.upgrade_steps);
}

function printReleases({ screen }: Context, { releases, hosts }: UpgradeResource): void {
  if (releases?.url == null) return;
  const { url, check, latest } = releases;
  if (latest !== null && isNewerRelease(latest, hosts))
    screen.line(`Kith ${latest} is available. Install it with \`kith upgrade\``);
  else if (check) screen.line(`The hosts look for new releases each day, at ${url}`);
  else if (screen.isForPerson)
    screen.note(`To let the hosts look for new releases at ${url}, run \`kith upgrade:set check=on\``);
}

/** Only watches. The agents carry out the upgrade. */
export async function watchUpgrade(context: Context, first: UpgradeResource): Promise<void> {
  const { screen, world } = context;
  const shown = new Map<string, string>();
  let upgrade = first;
  let changedAt = performance.now();
  const show = (subject: string, line: string): void => {
    if (shown.get(subject) === line) return;
    shown.set(subject, line);
    changedAt = performance.now();
    if (!screen.isJson) screen.line(line);
  };
  if (upgrade.state === 'rolling' && !screen.isJson)
    screen.note('The upgrade continues if you stop this command. See `kith upgrade:status`.');
  while (upgrade.state === 'rolling') {
    for (const host of upgrade.hosts)
      show(host.id, `${host.name}: ${host.state}${host.note === '' ? '' : `. ${host.note}`}`);
    if (performance.now() - changedAt > STALLED_MS)
      throw new CliError('The upgrade has made no progress for 15 minutes', {
        hint: 'The hosts keep trying. See `kith upgrade:status` and `kith peers`',
      });
    await sleep(world.pollMs);
    const answer = await poll(context);
    if (typeof answer !== 'string') upgrade = answer ?? upgrade;
    else if (performance.now() - changedAt > REBUILD_LINE_MS) show(REBUILDING.id, answer);
  }
  printUpgrade(context, upgrade);
  if (upgrade.version !== first.version)
    throw new CliError(`The upgrade to ${first.version} was cancelled or replaced`);
  const failed = upgrade.hosts.find(({ state }) => state === 'failed');
  if (failed !== undefined)
    throw new CliError(`The upgrade stopped at "${failed.name}": ${failed.note}`, {
      hint: "See that agent's log. Then run `kith upgrade:retry`, or upgrade to another version",
    });
}

/** Returns null while the peer that we ask restarts, or its progress while it rebuilds its snapshot. */
async function poll({ api }: Context): Promise<UpgradeResource | string | null> {
  try {
    return await api.get('/kith/upgrade');
  } catch (error) {
    if (error instanceof ApiError && error.status < 500) throw error;
    return error instanceof ApiError && error.id === REBUILDING.id ? error.message : null;
  }
}

export function readUpgrade({ api }: Context): Promise<UpgradeResource> {
  return api.get('/kith/upgrade');
}
