import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: { user: { is: 'required', summary: 'e-mail address of the new owner' } },
  details: 'The previous owner becomes a collaborator. To remove their access, use `kith access:remove`.',
  examples: ['kith apps:transfer ada@example.com --app blog'],
  async run(context) {
    const { api, screen, args } = context;
    const app = await context.app();
    await screen.finalStep(`Transferring ${screen.app(app)} to ${screen.paintErr.green(args.user)}`, () =>
      api.post('/account/app-transfers', { app, recipient: args.user }),
    );
  },
});
