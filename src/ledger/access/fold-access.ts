import { SCOPES, type Role } from '../../rights.ts';
import { assertNever } from '../../step.ts';
import type { Membership } from '../cluster/fold-members.ts';
import { compareStamps } from '../hlc.ts';
import type { FoldOp, OpOf } from '../fold-op.ts';
import type { OpBodyOf } from '../op.ts';
import type { UserEmail } from '../values.ts';
import { writtenBy, type Register } from '../register.ts';
import type { AccessBody, Invite, Token } from './access-types.ts';

/** Invites, API tokens, user roles, and the data key for sealing new values. */
export type AccessState = {
  readonly invites: ReadonlyMap<string, OpOf<'invite.create'>>;
  readonly tokens: ReadonlyMap<string, OpOf<'token.create'>>;
  /** Revocation is permanent, regardless of later ops for the same token. */
  readonly revoked: ReadonlySet<string>;
  /** Updates to tokens after their creation. */
  readonly changes: ReadonlyMap<string, TokenChanges>;
  readonly users: ReadonlyMap<UserEmail, Register<Role | null>>;
  /** Absent until a first admin is named. */
  readonly first?: Register<UserEmail>;
  /** How often each user has been removed. */
  readonly removals: ReadonlyMap<UserEmail, number>;
  readonly dataKey: Register<string>;
};

/** An empty register means that the field still has its initial value. */
export type TokenChanges = {
  readonly description: Register<string>;
  readonly hash: Register<string>;
  readonly expiresAt: Register<number | null>;
};

export type TokenBody = Exclude<AccessBody, OpBodyOf<'collaborator.set'>>;

export function noAccess(): AccessState {
  return {
    invites: new Map(),
    tokens: new Map(),
    revoked: new Set(),
    changes: new Map(),
    users: new Map(),
    removals: new Map(),
    dataKey: [],
  };
}

export function noChanges(): TokenChanges {
  return { description: [], hash: [], expiresAt: [] };
}

export function applyAccess(state: AccessState, op: FoldOp, body: TokenBody): AccessState {
  switch (body.kind) {
    case 'invite.create':
      return { ...state, invites: withEarliest(state.invites, body.invite, { ...op, body }) };
    case 'token.create':
      return { ...state, tokens: withEarliest(state.tokens, body.token, { ...op, body }) };
    case 'token.update': {
      const changes = changeToken(state.changes.get(body.token) ?? noChanges(), op, body);
      return { ...state, changes: new Map(state.changes).set(body.token, changes) };
    }
    case 'user.set': {
      const register = writtenBy(op, state.users.get(body.user), body.role);
      const users = new Map(state.users).set(body.user, register);
      if (body.role === 'admin' && body.isFirst === true)
        return { ...state, users, first: writtenBy(op, state.first, body.user) };
      if (body.role !== null) return { ...state, users };
      const count = (state.removals.get(body.user) ?? 0) + 1;
      return { ...state, users, removals: new Map(state.removals).set(body.user, count) };
    }
    case 'token.revoke':
      return { ...state, revoked: new Set([...state.revoked, body.token]) };
    case 'key.rotate':
      return { ...state, dataKey: writtenBy(op, state.dataKey, body.key) };
    default:
      return assertNever(body);
  }
}

function changeToken(
  changes: TokenChanges,
  op: FoldOp,
  { description, hash, expiresAt }: OpOf<'token.update'>['body'],
): TokenChanges {
  const written = <T>(register: Register<T>, value: T | undefined): Register<T> =>
    value === undefined ? register : writtenBy(op, register, value);
  return {
    description: written(changes.description, description),
    hash: written(changes.hash, hash),
    expiresAt: written(changes.expiresAt, expiresAt),
  };
}

export function toInvites(
  { invites }: AccessState,
  { invitesUsed }: Membership,
): ReadonlyMap<string, Invite> {
  const shown = new Map<string, Invite>();
  for (const [id, { id: op, body }] of invites) {
    const { invite, secretHash, expiresAt } = body;
    const usedBy = invitesUsed.get(id) ?? null;
    shown.set(id, { op, invite, secretHash, expiresAt, usedBy });
  }
  return shown;
}

export function toTokens({ tokens, changes, revoked }: AccessState): ReadonlyMap<string, Token> {
  const shown = new Map<string, Token>();
  for (const [id, { id: op, body, hlc }] of tokens) {
    const { description, hash, expiresAt } = changes.get(id) ?? noChanges();
    const times = [description, hash, expiresAt].map(([latest]) => latest?.hlc.ms ?? hlc.ms);
    shown.set(id, {
      op: hash[0]?.id ?? op,
      token: id,
      hash: hash[0]?.value ?? body.hash,
      user: body.user,
      description: description[0]?.value ?? body.description,
      scopes: SCOPES.filter((scope) => body.scopes?.includes(scope) ?? scope === 'global'),
      expiresAt: expiresAt[0] === undefined ? (body.expiresAt ?? null) : expiresAt[0].value,
      createdAt: hlc.ms,
      updatedAt: Math.max(...times),
      revoked: revoked.has(id),
      ...(hash.length > 0 && { firstHash: body.hash }),
      ...(body.session === undefined ? {} : { session: body.session, isRegenerated: hash.length > 0 }),
    });
  }
  return shown;
}

/** Ids are random, so a duplicate is a bug or an attack. The earliest op wins. */
function withEarliest<Op extends FoldOp>(
  ops: ReadonlyMap<string, Op>,
  key: string,
  op: Op,
): ReadonlyMap<string, Op> {
  const held = ops.get(key);
  return held !== undefined && compareStamps(held, op) <= 0 ? ops : new Map(ops).set(key, op);
}
