import { notFound, PlatformError } from '../../errors.ts';
import type { CommandContext, CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import type { Token } from './access-types.ts';
import { roleDraft } from './decide-user.ts';
import { mustLeaveAdmin } from './last-admin.ts';
import { noChanges } from './fold-access.ts';
import { withEndings } from '../issued/ending-drafts.ts';

/**
 * Creates a token and, if requested, sets its user's role in the same write. A role that is only implied by a token
 * from before roles existed is recorded, so that it survives that token's revocation.
 */
export function createToken(
  fold: Fold,
  command: CommandOf<'token.create'>,
  context: CommandContext,
): readonly OpDraft[] {
  const { token, hash, user, description, scopes, expiresAt, role, session, by } = command;
  if (fold.view.tokens.has(token)) {
    throw new PlatformError(
      'conflict',
      `Cannot show the token "${token}" again: this request already created it, and its secret is not stored`,
      {
        hint: `If the first response was lost, get a new secret with \`kith tokens:rotate ${token}\`, or revoke the token with \`kith tokens:revoke --mine ${token}\``,
      },
    );
  }
  if (role !== null && role !== 'admin') mustLeaveAdmin(fold.view, user, context.user);
  const name = user.toLowerCase();
  const isSaid = fold.state.access.users.has(name);
  const wanted = role ?? (isSaid ? null : (fold.view.users.get(name)?.role ?? null));
  const ends = { ...(expiresAt !== null && { expiresAt }), ...(session !== undefined && { session }) };
  return [
    {
      parents: [],
      body: { kind: 'token.create', token, hash, user, description, scopes, ...ends, ...(by && { by }) },
    },
    ...(wanted === null ? [] : roleDraft(fold, user, wanted)),
  ];
}

export function updateToken(fold: Fold, command: CommandOf<'token.update'>): readonly OpDraft[] {
  const { type: _, token, by, ...wanted } = command;
  const known = mustToken(fold, token);
  const registers = fold.state.access.changes.get(token) ?? noChanges();
  const fields = (['description', 'hash', 'expiresAt'] as const).filter(
    (field) => wanted[field] !== undefined && wanted[field] !== known[field],
  );
  if (fields.length === 0) return [];
  const changes = Object.fromEntries(fields.map((field) => [field, wanted[field]]));
  const parents = fields.flatMap((field) => headsOf(registers[field]));
  return withEndings(fold, [
    { parents, body: { kind: 'token.update', token, ...changes, ...(by && { by }) } },
  ]);
}

export function revokeToken(fold: Fold, { token }: CommandOf<'token.revoke'>): readonly OpDraft[] {
  const known = fold.view.tokens.get(token);
  if (known?.revoked === true) return [];
  return withEndings(fold, [
    { parents: [], body: { kind: 'token.revoke', token: mustToken(fold, token).token } },
  ]);
}

function mustToken({ view }: Fold, id: string): Token {
  const token = view.tokens.get(id);
  if (token !== undefined && !token.revoked) return token;
  throw notFound('authorization', "Couldn't find that authorization.");
}
