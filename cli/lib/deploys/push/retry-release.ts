import type { ReleaseResource } from '../../../../src/api/deploys/release.ts';
import type { Context } from '../../line/context.ts';
import { newestReleases } from '../releases.ts';
import { followRelease } from './follow-release.ts';

/** Releases a release's slug again with the current config vars, and follows its release command. */
export async function retryRelease(
  context: Context,
  { app, slug, label, description }: ReleaseResource,
  isForced = false,
): Promise<ReleaseResource> {
  const { api, screen } = context;
  const appPath = `/apps/${app.name}` as const;
  const made = await screen.progress(
    `Retrying ${screen.paintErr.green(label)} of ${screen.app(app.name)}`,
    () =>
      api.post(`${appPath}/releases`, {
        slug: slug?.id,
        description: `Retry of ${label}: ${description}`.slice(0, 1_000),
        ...(isForced && { force: true }),
      }),
    ({ label: retry }) => `done, ${retry}`,
  );
  return await followRelease(context, appPath, made);
}

/** For a command that may have removed the cause without a new release, such as a lack of memory or data. */
export async function retryHeldBack(context: Context, app: string): Promise<void> {
  const [release] = await newestReleases(context.api, `/apps/${app}`, 1);
  if (release?.status === 'succeeded' && release.fallback?.state === 'kept')
    await retryRelease(context, release);
}
