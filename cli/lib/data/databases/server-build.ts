import type { Context } from '../../line/context.ts';
import { poll } from '../../api/poll.ts';

export const BUILD_MS = 10 * 60_000;

/** Waits for builds that an interrupted command left running. */
export async function untilBuildsEnd({ api, world }: Context, app: string): Promise<void> {
  await poll(() => api.get(`/apps/${encodeURIComponent(app)}/builds`), {
    until: (builds) => builds.every(({ status }) => status !== 'pending'),
    everyMs: world.pollMs,
    withinMs: BUILD_MS,
    lateMessage: `Timed out waiting for the build of "${app}"`,
    hint: `See \`kith builds -a ${app}\`, then run this again`,
  });
}
