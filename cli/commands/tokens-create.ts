import { parseList } from '../lib/hosts/access.ts';
import { showAuthorization } from '../lib/hosts/authorizations.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { parseDuration } from '../../src/lib/text/duration.ts';
import { describeWideRole, narrowingHint } from '../../src/api/people/sharing.ts';
import type { NewTokenResource } from '../../src/api/people/token.ts';
import type { Screen } from '../lib/print/screen.ts';
import { unchecked } from '../lib/api/unchecked.ts';
import { shellQuote } from '../../src/lib/text/shell-quote.ts';

export default defineCommand({
  args: { user: { is: 'optional', summary: 'e-mail address of the user that the token acts as' } },
  flags: {
    mine: { kind: 'boolean', summary: 'create a token for yourself' },
    role: {
      short: 'r',
      value: 'ROLE',
      summary: 'admin, member, viewer or collaborator (default for new users: collaborator)',
    },
    description: { short: 'd', value: 'TEXT', summary: 'what the token is for' },
    scope: {
      short: 's',
      value: 'LIST',
      summary: 'global (default), identity, read, write, read-protected, write-protected',
    },
    'expires-in': { short: 'e', value: 'TIME', summary: 'lifetime in seconds, or with a unit: 15m, 1h, 30d' },
    short: { kind: 'boolean', short: 'S', summary: 'print only the token' },
  },
  details:
    "A token has its user's permissions, limited by its scopes, and is shown only once. With --mine, it expires no later than your current token. Naming a user requires an admin.",
  examples: [
    'kith tokens:create ada@example.com --role member --description laptop',
    'kith tokens:create --mine --description CI --scope write --expires-in 30d',
  ],
  async run({ api, screen, args, flags, world }) {
    if (!flags.mine && args.user === undefined)
      throw new UsageError('Missing USER', 'For a token of your own, add --mine');
    if (flags.mine && (args.user ?? flags.role) !== undefined)
      throw new UsageError('A token of your own takes neither a user nor --role');
    const { description, scope, short } = flags;
    const expiry = flags['expires-in'];
    const seconds = expiry === undefined ? undefined : parseDuration(expiry);
    if (seconds === null)
      throw new UsageError(`Invalid duration "${expiry}"`, 'Examples: 3600, 15m, 1h or 30d');
    const body = {
      description,
      expires_in: seconds,
      scope: scope === undefined ? undefined : parseList(scope),
    };
    if (args.user !== undefined) {
      const token = await api.post('/kith/tokens', {
        ...body,
        user: args.user,
        role: unchecked(flags.role),
        scope: unchecked(body.scope),
      });
      if (flags.role === undefined) showRole(screen, token, short);
      if (token.warning !== undefined) screen.warn(token.warning);
      if (screen.isJson) return screen.json(token);
      screen.line(token.token);
      if (!short)
        screen.note(
          `This token is shown only once. Use it with \`kith login\`, or revoke it with \`kith tokens:revoke ${token.id}\``,
        );
      return;
    }
    const made = await api.post('/oauth/authorizations', { ...body, scope: unchecked(body.scope) });
    if (screen.isJson) return screen.json(made);
    if (short) return screen.line(made.access_token?.token ?? '');
    showAuthorization(screen, made, world.now());
  },
});

/** An earlier role may show more apps than the admin expects, and a new user may get fewer. */
function showRole(screen: Screen, { user, role }: NewTokenResource, isShort: boolean): void {
  if (role === 'admin') return;
  const wide = describeWideRole(user, role);
  if (wide !== null) screen.warn(`${wide}.\n${narrowingHint(user)}`);
  else if (!isShort && !screen.isJson)
    screen.note(
      `${user} sees only their own and shared apps. To let them see all apps and create apps, run \`kith members:set ${shellQuote(user)} --role member\``,
    );
}
