import { defineCommand } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';
import { formatMoment } from '../lib/print/time.ts';
import { ORIGIN_FLAGS, originOf, showPasses } from '../lib/hosts/issued.ts';
import { describeIssuer, issuedPath } from '../../src/api/people/describe-passes.ts';

export default defineCommand({
  flags: {
    mine: { kind: 'boolean', summary: 'list only your own tokens' },
    all: { kind: 'boolean', summary: 'also list invites, links, passwords and passkeys' },
    ...ORIGIN_FLAGS,
  },
  details: 'Without --mine, this requires an admin.',
  async run(context) {
    const { api, screen, flags, world } = context;
    const origin = originOf(flags);
    if (flags.mine) return listMine(context);
    if (origin !== null || flags.all) {
      const passes = origin === null ? await api.get('/kith/issued') : await api.get(issuedPath(origin));
      return screen.isJson ? screen.json(passes) : showPasses(screen, passes);
    }
    const tokens = await api.get('/kith/tokens');
    if (screen.isJson) return screen.json(tokens);
    screen.table(
      ['ID', 'USER', 'DESCRIPTION', 'CREATED', 'EXPIRES', 'ISSUED BY'],
      tokens.map((token) => [
        token.id,
        token.user,
        token.description,
        formatMoment(token.created_at, world.now()),
        token.expires_at ?? '',
        describeIssuer(token.issued_by),
      ]),
    );
  },
});

async function listMine({ api, screen }: Context): Promise<void> {
  const found = await api.get('/oauth/authorizations');
  if (screen.isJson) return screen.json(found);
  if (found.length === 0) {
    return screen.line('No tokens yet. Create one with `kith tokens:create --mine`.');
  }
  screen.table(
    ['ID', 'DESCRIPTION', 'SCOPE', 'EXPIRES'],
    found.map(({ id, description, scope, expires_at }) => [
      id,
      description,
      scope.join(', '),
      expires_at ?? '',
    ]),
  );
}
