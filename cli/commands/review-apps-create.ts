import type { AppSetupResource } from '../../src/api/pipelines/app-setup.ts';
import type { BodyAt } from '../../src/api/client.ts';
import { CliError, UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';
import { git } from '../lib/deploys/push/git.ts';
import { PIPELINE_FLAG, mustPipelineFlag } from '../lib/deploys/pipelines.ts';
import { parsePairs } from '../lib/deploys/config-vars.ts';
import { findReviewApp, updateReviewApp } from '../lib/deploys/review-apps.ts';
import { SETUP_ARGS, SETUP_FLAGS, followSetup, sourcesAt } from '../lib/deploys/setups/follow-setup.ts';
import { uploadSource } from '../lib/deploys/push/upload-source.ts';

export default defineCommand({
  args: SETUP_ARGS,
  flags: {
    pipeline: PIPELINE_FLAG,
    branch: { short: 'b', value: 'BRANCH', summary: 'branch under review (default: current branch)' },
    pr: { value: 'NUMBER', summary: 'pull request number, used in the app name: `shop-pr-12`' },
    ...SETUP_FLAGS,
  },
  details:
    'Creates an app in the review stage from the source code, using the review environment in app.json. If the branch or pull request already has a review app, deploys to that app.',
  examples: ['kith review-apps:create -p shop --branch fix-login'],
  async run(context) {
    const { screen, args, flags, world } = context;
    const pipeline = mustPipelineFlag(flags.pipeline);
    const at = sourcesAt(world, args.dir);
    const branch = flags.branch ?? (await git(at, 'rev-parse', '--abbrev-ref', 'HEAD'));
    if (branch === null) throw new UsageError('No branch specified', 'Specify one with --branch');
    const prNumber = flags.pr === undefined ? null : Number(flags.pr);
    if (prNumber !== null && !Number.isInteger(prNumber))
      throw new CliError(`Expected a number for --pr, got "${flags.pr}"`);
    const env = parsePairs(flags.env, 'Example: --env MODE=demo');
    const version = flags.version ?? (await git(at, 'rev-parse', 'HEAD'));
    const url = await uploadSource(context, args.dir ?? '.');
    const existing = await findReviewApp(context, pipeline, { branch, prNumber });
    const setup =
      existing === null
        ? await create(context, {
            branch,
            pipeline,
            source_blob: { url, version },
            environment: env,
            pr_number: prNumber,
          })
        : await updateReviewApp(context, existing, { url, version, env });
    if (screen.isJson) return screen.json(setup);
    screen.line(`⬢ ${setup.app.name} ${screen.paint.cyan(setup.resolved_success_url ?? '')}`);
  },
});

async function create(context: Context, body: BodyAt<'POST', '/review-apps'>): Promise<AppSetupResource> {
  const made = await context.screen.progress(`Creating a review app for ${body.branch}`, () =>
    context.api.post('/review-apps', body),
  );
  return followSetup(context, made.app_setup.id);
}
