import type { AppSetupResource, ReviewAppResource } from '../../../src/api/pipelines/app-setup.ts';
import { poll } from '../api/poll.ts';
import { deploySource } from './push/deploy-source.ts';
import type { Context } from '../line/context.ts';
import { pipelinePath } from './pipelines.ts';
import { SETUP_MS_MAX } from './setups/follow-setup.ts';
import { waitIfStrict } from './push/wait-for-release.ts';

type ReviewFor = { readonly branch: string; readonly prNumber: number | null };
type LiveReviewApp = ReviewAppResource & { readonly app: NonNullable<ReviewAppResource['app']> };

/**
 * Finds the existing review app for a pull request or branch, or returns null. Pull requests match by number only,
 * because different forks can use the same branch name. Waits for a setup in progress, since a failed setup removes the
 * app.
 */
export async function findReviewApp(
  { api, screen, world }: Context,
  pipeline: string,
  { branch, prNumber }: ReviewFor,
): Promise<LiveReviewApp | null> {
  // CI systems check out a detached HEAD, so the branch is unknown.
  if (prNumber === null && branch === 'HEAD') return null;
  const path = pipelinePath(pipeline, '/review-apps');
  const all = await api.get(path, { range: 'id ..; max=1000' });
  const matching = all.filter((each) =>
    prNumber === null ? each.branch === branch : each.pr_number === prNumber,
  );
  const found = matching.find((each) => each.pr_number === prNumber) ?? matching[0];
  if (found === undefined) return null;
  const look = (): Promise<ReviewAppResource> => api.get(`/review-apps/${found.id}`);
  const isReady = ({ status }: ReviewAppResource): boolean => status !== 'pending' && status !== 'creating';
  const ready = isReady(found)
    ? found
    : await screen.progress(`Waiting for the setup of ${screen.app(found.app?.name ?? branch)}`, () =>
        poll(
          async () => {
            const now = await look();
            return isReady(now) ? now : null;
          },
          { everyMs: world.pollMs, withinMs: SETUP_MS_MAX, lateMessage: 'Timed out waiting for the setup' },
        ),
      );
  return ready.status === 'created' && ready.app !== null ? { ...ready, app: ready.app } : null;
}

/** Deploys to an existing review app and returns its setup, updated with the new build. */
export async function updateReviewApp(
  context: Context,
  { app, app_setup }: LiveReviewApp,
  source: {
    readonly url: string;
    readonly version: string | null;
    readonly env: Readonly<Record<string, string>>;
  },
): Promise<AppSetupResource> {
  const { api, screen } = context;
  const appPath = `/apps/${app.id}` as const;
  screen.note(`Deploying to the review app ${screen.app(app.name)}`);
  if (Object.keys(source.env).length > 0) await api.patch(`${appPath}/config-vars`, source.env);
  const { build, release } = await deploySource(context, appPath, source);
  await waitIfStrict(context, release);
  const setup = await api.get(`/app-setups/${app_setup.id}`);
  const { id, status, output_stream_url, updated_at } = build;
  // The postdeploy command runs for new apps only.
  return { ...setup, build: { id, status, output_stream_url }, postdeploy: null, updated_at };
}
