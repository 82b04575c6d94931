import type { DynoResource } from '../../../../../src/api/dynos/dyno.ts';
import { failedDynos } from '../../../../../src/outcomes/judge/steadiness.ts';
import { poll } from '../../../api/poll.ts';
import type { Context } from '../../../line/context.ts';
import { newestReleases } from '../../releases.ts';
import { retryHeldBack } from '../../push/retry-release.ts';

const RESTART_MS = 60_000;

/**
 * Gives dynos that failed before this run a fresh start. The cause, such as a full disk, may be gone, but their next
 * attempt may be minutes away.
 */
export async function restartFailed(context: Context, app: string): Promise<void> {
  const { api, screen, world } = context;
  await retryHeldBack(context, app);
  const path = `/apps/${app}` as const;
  const [release] = await newestReleases(api, path, 1);
  const findFailed = async (): Promise<readonly DynoResource[]> =>
    failedDynos(await api.get(`${path}/dynos`), release?.id ?? '').filter(({ crashes }) => crashes > 0);
  for (const { id, name } of await findFailed()) {
    screen.note(`${screen.app(app)}: restart ${name}, which has crashed`);
    await api.delete(`${path}/dynos/${name}`);
    await poll(async () => ((await findFailed()).some((dyno) => dyno.id === id) ? null : true), {
      everyMs: world.pollMs,
      withinMs: RESTART_MS,
      lateMessage: `Timed out waiting for ${name} of "${app}" to restart`,
      hint: `See \`kith ps -a ${app}\``,
    });
  }
}
