import { defineCommand } from '../lib/line/command.ts';
import { STAGE_FLAG, stageFor } from '../lib/deploys/pipelines.ts';

export default defineCommand({
  ofApp: true,
  args: { pipeline: { is: 'required', summary: 'name or id' } },
  flags: { stage: STAGE_FLAG },
  details: "Without --stage, the stage is inferred from the app's name.",
  examples: ['kith pipelines:add blog -a blog --stage production'],
  async run(context) {
    const { api, screen, args, flags } = context;
    const app = await context.app();
    const stage = stageFor(flags.stage, app);
    await screen.finalStep(`Adding ${screen.app(app)} to ${args.pipeline} as ${stage}`, () =>
      api.post('/pipeline-couplings', { app, pipeline: args.pipeline, stage }),
    );
  },
});
