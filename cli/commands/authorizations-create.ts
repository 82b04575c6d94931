import { parseList } from '../lib/access.ts';
import { showAuthorization } from '../lib/authorizations.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { parseDuration } from '../../src/text/duration.ts';
import { unchecked } from '../lib/api/unchecked.ts';

export default defineCommand({
  flags: {
    description: { kind: 'string', short: 'd', value: 'TEXT', summary: 'what the token is for' },
    scope: {
      kind: 'string',
      short: 's',
      value: 'LIST',
      summary: 'global (default), identity, read, write, read-protected, write-protected',
    },
    'expires-in': {
      kind: 'string',
      short: 'e',
      value: 'TIME',
      summary: 'lifetime in seconds, or with a unit: 15m, 1h, 30d',
    },
    short: { kind: 'boolean', short: 'S', summary: 'print only the token' },
  },
  details:
    'The new token has your permissions, limited by its scopes. It is shown only once and expires no later than your current token. Admins can create tokens for other users with `kith tokens:create`.',
  examples: ['kith authorizations:create --description CI --scope write --expires-in 30d'],
  async run({ api, screen, flags, world }) {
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
    const made = await api.post('/oauth/authorizations', { ...body, scope: unchecked(body.scope) });
    if (screen.isJson) return screen.json(made);
    if (short) return screen.line(made.access_token?.token ?? '');
    showAuthorization(screen, made, world.now());
  },
});
