import { authorizationPath } from '../lib/hosts/authorizations.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { ORIGIN_FLAGS, originOf } from '../lib/hosts/issued.ts';
import { issuedPath, namePasses, type Origin } from '../../src/api/people/describe-passes.ts';
import { orAbsent } from '../lib/api/or-absent.ts';
import { ApiError, UsageError } from '../lib/line/cli-error.ts';
import { confirm } from '../lib/line/confirm.ts';
import type { Context } from '../lib/line/context.ts';

export default defineCommand({
  args: { id: { is: 'optional', summary: 'id of a token or an invite, from `kith tokens --all`' } },
  flags: {
    mine: { kind: 'boolean', summary: 'revoke one of your own tokens' },
    ...ORIGIN_FLAGS,
    confirm: confirmFlag('NAME', 'name of that host or user, to confirm'),
  },
  details:
    'Without --mine, this requires an admin. With --peer or --issued-by, it revokes all that `kith tokens` lists for the same flag, except the login that you are using.',
  examples: ['kith tokens:revoke --peer attic'],
  async run(context) {
    const { api, screen, args, flags } = context;
    const { id } = args;
    const origin = originOf(flags);
    if (origin !== null && id !== undefined)
      throw new UsageError('Cannot combine an ID with --peer or --issued-by');
    if (origin !== null) return revokeAll(context, origin, flags.confirm);
    if (id === undefined) throw new UsageError('Missing ID', 'List the tokens with `kith tokens`');
    if (flags.mine) {
      return screen.finalStep(
        `Revoking ${id}`,
        () => api.delete(authorizationPath(id)),
        ({ description }) => `done, ${description}`,
      );
    }
    await screen.finalStep(`Revoking ${id}`, () => revokeOne(context, encodeURIComponent(id)));
  },
});

async function revokeOne({ api }: Context, id: string): Promise<object> {
  try {
    return await api.delete(`/kith/tokens/${id}`);
  } catch (error) {
    const isUnknown = error instanceof ApiError && error.status === 404;
    const invite = isUnknown ? await orAbsent(api.delete(`/kith/invites/${id}`)) : null;
    if (invite === null) throw error;
    return invite;
  }
}

async function revokeAll(
  { api, screen, world }: Context,
  origin: Origin,
  given: string | undefined,
): Promise<void> {
  const passes = await api.get(issuedPath(origin));
  if (passes.length > 0) await confirm(world, origin.name, given, `This revokes ${namePasses(passes)}`);
  const change = await screen.progress(`Revoking what came from ${origin.name}`, () =>
    api.delete(issuedPath(origin)),
  );
  const { ended, remaining } = change;
  screen.note(ended.length === 0 ? 'Nothing was revoked' : `Revoked ${namePasses(ended)}`);
  if (remaining.length > 0)
    screen.warn(
      `Your own login stays: ${namePasses(remaining)}. To end it too, repeat the command on a host with sudo`,
    );
  if (screen.isJson) screen.json(change);
}
