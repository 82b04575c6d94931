import type { ReleaseResource } from '../../../../src/api/deploys/release.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { newestReleases } from '../releases.ts';
import { waitForDynos } from './wait-for-dynos.ts';
import { hasErrors } from '../../../../src/ledger/outcomes/has-errors.ts';
import { noteRelease, waitForRelease } from './wait-for-release.ts';

const RELEASES_MAX = 50;

/**
 * Waits until a deployed image stays up. An app that has never run and has no health check gets only a warning,
 * because scripts add its settings and volumes after the deploy.
 */
export async function waitForImage(context: Context, release: ReleaseResource): Promise<void> {
  if (release.undeployed === true) return noteRelease(context, await waitForRelease(context, release));
  const { id, label } = release;
  const { api, screen } = context;
  const appPath = await context.appPath();
  const types = await api.get(`/kith${appPath}/health-checks`);
  const releases = await newestReleases(api, appPath, RELEASES_MAX);
  const hasRun = releases.some(
    (each) =>
      each.id !== id &&
      each.slug !== null &&
      ((each.outcome?.state ?? 'live') === 'live' || hasErrors(each.outcome)),
  );
  const mustRun = hasRun || release.fallback !== undefined || types.some(({ checks }) => checks.length > 0);
  screen.note(`Released ${label} of ${screen.app(await context.app())}`);
  try {
    await waitForDynos(context, mustRun ? {} : { timeout: '45s' });
  } catch (error) {
    if (mustRun || !(error instanceof CliError)) throw error;
    screen.warn(
      `${label} is not live: ${error.message}\nSee \`kith logs -a APP\`, and follow its start with \`kith ps:wait -a APP\``,
    );
  }
}
