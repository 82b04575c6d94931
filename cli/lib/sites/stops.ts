import { stoppedSites } from '../../../src/api/sites/stopped-sites.ts';
import { CliError } from '../line/cli-error.ts';
import { ask, confirm } from '../line/confirm.ts';
import type { Context } from '../line/context.ts';

/** A script may have a terminal too, and must still go on. */
const ASK_MS = 60_000;

/** Asks only a person at a terminal. */
export async function confirmStops(
  { world, screen }: Context,
  app: string,
  sites: readonly string[],
  given: string | undefined,
): Promise<void> {
  if (sites.length === 0) return;
  const what = `This stops ${app} at ${sites.join(', ')}`;
  if (given !== undefined) return confirm(world, app, given, what);
  if (!screen.isForPerson || world.stdin.isTTY !== true || world.stderr.isTTY !== true) return;
  const question = `${what}. Without an answer in a minute, the command goes on.\nStop it there? [y/N] `;
  if (!/^y(?:es)?$/i.test((await ask(world, question, ASK_MS, 'yes')).trim()))
    throw new CliError('Cancelled. Nothing was changed', {
      hint: 'To keep a site open on its release, run `kith sites:deploy --hold SITE -a APP`',
    });
}

/** Ends the sentence that asks whether to destroy these apps. Empty if no site runs them. */
export async function stopsAtSites({ api }: Context, apps: readonly string[]): Promise<string> {
  const rollouts = await Promise.all(apps.map((app) => api.get(`/kith/apps/${app}/rollout`)));
  if (!rollouts.some(({ sites }) => sites > 0)) return '';
  const names = new Set(rollouts.flatMap((rollout) => stoppedSites(rollout, { enabled: false })));
  return `, and stops ${apps.length === 1 ? 'it' : 'them'} at ${[...names].join(', ') || 'all its sites'}`;
}
