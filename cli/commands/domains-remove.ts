import { defineCommand } from '../lib/line/command.ts';
import { warnOfLostNames } from '../lib/network/lost-names.ts';

export default defineCommand({
  ofApp: true,
  args: { hostname: { is: 'required' } },
  async run(context) {
    const { api, screen, args } = context;
    const path = await context.appPath(`/domains/${encodeURIComponent(args.hostname)}`);
    await screen.finalStep(
      `Removing ${screen.paintErr.green(args.hostname)} from ${screen.app(await context.app())}`,
      () => api.delete(path),
    );
    await warnOfLostNames(context, await context.app(), [args.hostname]);
  },
});
