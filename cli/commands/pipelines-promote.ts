import type { PromotionTargetResource } from '../../src/api/pipelines/promotion.ts';
import { CliError } from '../lib/line/cli-error.ts';
import type { Context } from '../lib/line/context.ts';
import { defineCommand } from '../lib/line/command.ts';
import { couplingOf, downstreamOf, placesIn, type Place } from '../lib/deploys/pipelines.ts';
import { poll } from '../lib/api/poll.ts';
import { warnOfErrors } from '../lib/deploys/push/wait-for-verdict.ts';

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
    "Releases the app's current code to the apps in the next stage. Each app keeps its own config vars.",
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
    const promotion = await screen.progress(`Promoting ${screen.app(coupling.app.name)} to ${names}`, () =>
      api.post('/pipeline-promotions', {
        pipeline: { id: coupling.pipeline.id },
        source: { app: { id: coupling.app.id } },
        targets: targets.map(({ app }) => ({ app: { id: app.id } })),
      }),
    );
    const ended = await follow(context, promotion.id);
    if (screen.isJson) screen.json(ended);
    else await show(context, ended, targets);
    const failed = ended.filter((target) => statusOf(target) === 'failed');
    if (failed.length > 0) throw new CliError(`Promotion to ${failed.length} of ${ended.length} apps failed`);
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

async function show(
  { api, screen }: Context,
  ended: readonly PromotionTargetResource[],
  targets: readonly Place[],
): Promise<void> {
  for (const target of ended) {
    const { app, release } = target;
    const [status, reason] = [statusOf(target), target.error_message ?? target.outcome?.reason ?? null];
    const name = targets.find((place) => place.app.id === app.id)?.app.name ?? app.id;
    const made = release === null ? null : await api.get(`/apps/${app.id}/releases/${release.id}`);
    const label = made === null ? '' : `, ${made.label}`;
    const painted = status === 'succeeded' ? screen.paint.green(status) : screen.paint.red(status);
    screen.line(`⬢ ${name}: ${painted}${label}${reason === null ? '' : `: ${reason}`}`);
    warnOfErrors({ screen }, made ?? undefined);
  }
}
