import type { PromotionTargetResource } from '../../src/api/pipelines/promotion.ts';
import { CliError } from '../lib/line/cli-error.ts';
import type { Context } from '../lib/line/context.ts';
import { defineCommand } from '../lib/line/command.ts';
import { couplingOf, downstreamOf, placesIn, type Place } from '../lib/deploys/pipelines.ts';
import { poll } from '../lib/api/poll.ts';
import { waitForRelease, warnOf } from '../lib/deploys/push/wait-for-release.ts';
import { newestReleases } from '../lib/deploys/releases.ts';
import { orAbsent } from '../lib/api/or-absent.ts';

/** A release command can run for an hour, and may first have to wait for those of earlier releases. */
const WITHIN_MS = 6 * 3_600_000;

export default defineCommand({
  ofApp: true,
  flags: {
    to: {
      short: 't',
      value: 'APPS',
      summary: 'comma-separated target apps (default: all apps in the next stage)',
    },
  },
  details:
    'Releases the code that serves to the apps in the next stage. Each app keeps its own config vars. Waits for a release that is still starting, and refuses one that has failed.',
  examples: [
    'kith pipelines:promote -a blog-staging',
    'kith pipelines:promote -a blog-staging --to blog,blog-eu',
  ],
  async run(context) {
    const { api, screen, flags } = context;
    const coupling = await couplingOf(api, await context.app());
    const places = await placesIn(api, coupling.pipeline.id);
    const targets = flags.to === undefined ? downstreamOf(places, coupling) : named(places, flags.to);
    const names = targets.map(({ app }) => app.name).join(', ');
    const [newest] = await newestReleases(api, `/apps/${coupling.app.id}`, 1);
    if (newest?.undeployed === true && newest.outcome?.state === 'pending')
      await waitForRelease(context, newest);
    const promotion = await screen.progress(`Promoting ${screen.app(coupling.app.name)} to ${names}`, () =>
      api.post('/pipeline-promotions', {
        pipeline: { id: coupling.pipeline.id },
        source: { app: { id: coupling.app.id } },
        targets: targets.map(({ app }) => ({ app: { id: app.id } })),
      }),
    );
    for (const warning of promotion.warnings ?? []) screen.warn(warning);
    const ended = await follow(context, promotion.id);
    if (screen.isJson) screen.json(ended);
    let failed = 0;
    for (const target of ended) if (!(await report(context, target, targets))) failed += 1;
    if (failed > 0) throw new CliError(`Promotion to ${failed} of ${ended.length} apps failed`);
  },
});

/** Heroku's `succeeded` only means that the release exists and its command has passed. */
function statusOf({ status, outcome }: PromotionTargetResource): string {
  const state = outcome?.state ?? 'live';
  return status !== 'succeeded' || state === 'live' || state === 'idle' ? status : state;
}

function named(places: readonly Place[], to: string): readonly Place[] {
  return to
    .split(',')
    .filter((name) => name !== '')
    .map((name) => {
      const found = places.find(({ app }) => app.name === name || app.id === name);
      if (found !== undefined) return found;
      throw new CliError(`"${name}" is not in the pipeline`, { hint: 'See `kith pipelines:info PIPELINE`' });
    });
}

function follow(
  { api, screen, world }: Context,
  promotion: string,
): Promise<readonly PromotionTargetResource[]> {
  return screen.progress('Waiting for the releases', () =>
    poll(() => api.get(`/pipeline-promotions/${promotion}/promotion-targets`), {
      until: (targets) => targets.every((target) => statusOf(target) !== 'pending'),
      everyMs: world.pollMs,
      withinMs: WITHIN_MS,
      lateMessage: "Timed out waiting for the promotion's releases",
      hint: 'Check `kith releases --app APP` for each app',
    }),
  );
}

/** @returns false if the promotion to this target has failed */
async function report(
  context: Context,
  target: PromotionTargetResource,
  targets: readonly Place[],
): Promise<boolean> {
  const { api, screen } = context;
  const { app, release } = target;
  const [status, reason] = [statusOf(target), target.error_message ?? target.outcome?.reason ?? null];
  const name = targets.find((place) => place.app.id === app.id)?.app.name ?? app.id;
  const made = release === null ? null : await orAbsent(api.get(`/apps/${app.id}/releases/${release.id}`));
  const label = made === null ? '' : `, ${made.label}`;
  const painted = status === 'succeeded' ? screen.paint.green(status) : screen.paint.red(status);
  if (!screen.isJson) screen.line(`⬢ ${name}: ${painted}${label}${reason === null ? '' : `: ${reason}`}`);
  try {
    if (made !== null) await waitForRelease(context, made);
    return status !== 'failed';
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    warnOf(context, error);
    return false;
  }
}
