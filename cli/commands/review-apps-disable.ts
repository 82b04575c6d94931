import { defineCommand } from '../lib/line/command.ts';
import { PIPELINE_FLAG, mustPipelineFlag, pipelinePath } from '../lib/deploys/pipelines.ts';

export default defineCommand({
  flags: { pipeline: PIPELINE_FLAG },
  details: 'Existing review apps are kept.',
  async run({ api, screen, flags }) {
    const pipeline = mustPipelineFlag(flags.pipeline);
    await screen.finalStep(`Disabling review apps for ${pipeline}`, () =>
      api.delete(pipelinePath(pipeline, '/review-app-config')),
    );
  },
});
