import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: { setting: { is: 'required', summary: 'skip-ci=on or skip-ci=off' } },
  details:
    'With skip-ci=on, automatic deploys skip commits marked [skip ci]. To deploy a commit that was already skipped, run `kith repo:deploy`.',
  examples: ['kith repo:set skip-ci=off'],
  async run(context) {
    const { api, screen, args } = context;
    if (!/^skip-ci=(?:on|off)$/.test(args.setting))
      throw new UsageError(`Expected skip-ci=on or skip-ci=off, got "${args.setting}"`);
    const path = `/kith${await context.appPath('/repository')}` as const;
    const label = `Setting ${args.setting} for ${screen.app(await context.app())}`;
    await screen.finalStep(label, () => api.patch(path, { skip_ci: args.setting === 'skip-ci=on' }));
  },
});
