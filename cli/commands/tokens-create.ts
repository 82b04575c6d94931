import { defineCommand } from '../lib/line/command.ts';
import { unchecked } from '../lib/api/unchecked.ts';

export default defineCommand({
  args: { user: { is: 'required', summary: 'e-mail address of the user that the token acts as' } },
  flags: {
    description: { kind: 'string', short: 'd', value: 'TEXT', summary: 'what the token is for' },
    role: {
      kind: 'string',
      short: 'r',
      value: 'ROLE',
      summary: 'admin, member, viewer or collaborator (default for new users: member)',
    },
  },
  examples: ['kith tokens:create ada@example.com --description laptop'],
  async run({ api, screen, args, flags }) {
    const body = {
      user: args.user,
      ...(flags.description === undefined ? {} : { description: flags.description }),
      ...(flags.role === undefined ? {} : { role: flags.role }),
    };
    const token = await api.post('/kith/tokens', { ...body, role: unchecked(body.role) });
    if (screen.isJson) return screen.json(token);
    screen.line(token.token);
    screen.note(
      `This token is shown only once. Use it with \`kith login\`, or revoke it with \`kith tokens:revoke ${token.id}\``,
    );
  },
});
