import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { PIPELINE_FLAG, mustPipelineFlag, pipelinePath } from '../lib/deploys/pipelines.ts';

export default defineCommand({
  flags: {
    pipeline: PIPELINE_FLAG,
    auto: {
      kind: 'boolean',
      summary:
        'create a review app for each pull request in the connected repository (see `kith repo:connect`)',
    },
    'no-auto': { kind: 'boolean', summary: 'do not create review apps automatically' },
    'stale-days': { value: 'DAYS', summary: 'destroy review apps after this many days without a release' },
    'base-name': { value: 'NAME', summary: 'prefix for review app names (default: the pipeline name)' },
  },
  examples: ['kith review-apps:enable -p shop --stale-days 5', 'kith review-apps:enable -p shop --auto'],
  async run({ api, screen, flags }) {
    const pipeline = mustPipelineFlag(flags.pipeline);
    const days = flags['stale-days'];
    if (days !== undefined && !/^[1-9]\d{0,2}$/.test(days))
      throw new UsageError(`Expected 1 to 999 days, got "${days}"`, 'Example: --stale-days 5');
    await screen.finalStep(`Enabling review apps for ${pipeline}`, () =>
      api.post(pipelinePath(pipeline, '/review-app-config'), {
        ...(days === undefined ? {} : { destroy_stale_apps: true, stale_days: Number(days) }),
        ...(flags.auto || flags['no-auto'] ? { automatic_review_apps: flags.auto } : {}),
        base_name: flags['base-name'],
      }),
    );
  },
});
