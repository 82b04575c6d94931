import { defineCommand } from '../lib/line/command.ts';
import { rulePath } from '../lib/dynos/placement-rules.ts';

export default defineCommand({
  ofApp: true,
  args: { type: { is: 'required', summary: 'process type, such as worker' } },
  details: 'Dynos that had devices restart without them.',
  async run(context) {
    const { api, screen, args } = context;
    const app = await context.app();
    await screen.finalStep(`Unpinning ${args.type} of ${screen.app(app)}`, () =>
      api.delete(rulePath(app, args.type, 'pin')),
    );
  },
});
