import { followRelease } from '../push/follow-release.ts';
import type { Context } from '../../line/context.ts';
import { waitIfStrict } from '../push/wait-for-release.ts';

/** The peer is silent while it repacks new layers and copies them to others. */
const RELEASE_MS = 3_600_000;

type Update = { readonly type: string; readonly docker_image: string | null };

/** Changes the images of process types in one release, and follows it. */
export async function releaseImages(
  context: Context,
  label: string,
  updates: readonly Update[],
): Promise<void> {
  const { api, screen } = context;
  const appPath = await context.appPath();
  const { release } = await screen.progress(
    label,
    () => api.post(`/kith${appPath}/registry/releases`, { updates }, { timeoutMs: RELEASE_MS }),
    (made) => (made.release === null ? 'already released' : `done, ${made.release.label}`),
  );
  const ended =
    release === null ? null : await waitIfStrict(context, await followRelease(context, appPath, release));
  // An earlier release of the same images may be starting, or may have failed.
  if (release === null) await waitIfStrict(context, await api.get(`${appPath}/releases/current`));
  if (screen.isJson) screen.json({ release: ended });
}
