import { expect, test } from 'vitest';
import { PERMISSIONS } from '../../src/rights.ts';
import type { Role } from '../../src/rights.ts';
import { homeKey } from '../../src/ledger/home.ts';
import { hostTokenNames } from '../../src/ledger/issued/fold-issued.ts';
import { EVE } from './access-history.ts';
import { appId, clusterWithApp, refusal, sync } from './builders.ts';
import type { TestPeer } from './builders.ts';

const APP = appId(1);

function two(): [TestPeer, TestPeer] {
  const [a, b] = clusterWithApp(2);
  if (a === undefined || b === undefined) throw new Error('no peers');
  return [a, b];
}

function makeToken(peer: TestPeer, token: string, user: string, role: Role | null = null): void {
  const fields = { hash: `hash of ${token}`, description: '', scopes: ['global'], expiresAt: null } as const;
  peer.run({ type: 'token.create', token, user, role, ...fields });
}

const roleAt = (peer: TestPeer, user = EVE): Role | null => peer.view.users.get(user)?.role ?? null;

test('a user with a token from before roles is an admin until a role is set', () => {
  const [peer] = two();
  peer.write({ kind: 'token.create', token: 'old', hash: 'h', user: 'Eve@example.com', description: '' });
  expect(roleAt(peer)).toBe('admin');
  peer.run({ type: 'user.set', user: 'ada@example.com', role: 'admin' });
  peer.run({ type: 'user.set', user: EVE, role: 'viewer' });
  expect(roleAt(peer)).toBe('viewer');
});

test('revoking a token from before roles removes the implied role, unless a newer token was created', () => {
  const [peer] = two();
  const old = { kind: 'token.create', hash: 'h', description: '' } as const;
  peer.write({ ...old, token: 'old 1', user: 'bob@example.com' });
  peer.write({ ...old, token: 'old 2', user: EVE });
  makeToken(peer, 'new', EVE);
  peer.run({ type: 'token.revoke', token: 'old 1' });
  peer.run({ type: 'token.revoke', token: 'old 2' });
  expect([roleAt(peer, 'bob@example.com'), roleAt(peer)]).toEqual([null, 'admin']);
});

test('writes a token and its role together; a token without a role leaves the role unchanged', () => {
  const [peer] = two();
  makeToken(peer, 't1', EVE, 'member');
  makeToken(peer, 't2', EVE);
  expect(roleAt(peer)).toBe('member');
  makeToken(peer, 't3', 'Eve@Example.com', 'viewer');
  expect(roleAt(peer)).toBe('viewer');
});

test('a removed user loses their role, tokens and permissions but keeps their apps', () => {
  const [peer] = two();
  makeToken(peer, 't1', 'Eve@Example.com', 'member');
  peer.run({ type: 'app.create', app: appId(2), name: 'shop', fallbackName: 'x' }, { user: EVE });
  peer.run({ type: 'collaborator.set', app: APP, user: EVE, permissions: ['deploy'] });
  peer.run({ type: 'user.set', user: EVE, role: null });
  expect(roleAt(peer)).toBeNull();
  expect(peer.view.tokens.get('t1')?.revoked).toBe(true);
  expect(peer.app().collaborators.size).toBe(0);
  expect(peer.app(2).owner).toBe(EVE);
});

test('the last admin cannot be removed or demoted', () => {
  const [peer] = two();
  peer.run({ type: 'user.set', user: 'ada@example.com', role: 'admin' });
  peer.run({ type: 'user.set', user: EVE, role: 'member' });
  for (const role of ['member', null] as const) {
    const decision = peer.decide({ type: 'user.set', user: 'Ada@example.com', role });
    expect(refusal(decision).message).toMatch(/no other admin/);
  }
  const lesser = { type: 'token.create', token: 't9', hash: 'h9', description: '', role: 'member' } as const;
  const token = { ...lesser, user: 'ada@example.com', scopes: ['global'], expiresAt: null } as const;
  expect(refusal(peer.decide(token)).message).toMatch(/no other admin/);
  makeToken(peer, 't1', EVE, 'admin');
  expect(peer.decide({ type: 'user.set', user: 'ada@example.com', role: 'viewer' }).ok).toBe(true);
});

test("a host's token does not let the last person step down, but another admin may demote them", () => {
  const [peer] = two();
  makeToken(peer, 't1', EVE, 'admin');
  const own = { token: 't2', hash: 'h2', scopes: ['global'], expiresAt: null, role: 'admin' } as const;
  peer.run({ type: 'token.create', ...own, ...hostTokenNames('ash') });
  const demotion = { type: 'user.set', user: EVE, role: 'viewer' } as const;
  // A request of an admin who was demoted meanwhile counts for no more than her own.
  for (const user of [EVE, 'former@example.com'])
    expect(refusal(peer.decide(demotion, { user })).message).toMatch(/no other admin who can sign in/);
  expect(peer.decide(demotion, { user: 'local@ash' }).ok).toBe(true);
});

test('all role changes share one home peer', () => {
  const [{ view }] = two();
  const keys = [EVE, 'ada@example.com'].map((user) => homeKey(view, { type: 'user.set', user, role: null }));
  expect(keys[0]).not.toBeNull();
  expect(keys[0]).toBe(keys[1]);
});

test('normalises permissions and writes nothing if they are unchanged', () => {
  const [peer] = two();
  peer.run({
    type: 'collaborator.set',
    app: APP,
    user: 'Eve@example.com',
    permissions: ['manage', 'deploy'],
  });
  expect(peer.app().collaborators.get(EVE)?.permissions).toEqual(['view', 'deploy', 'manage']);
  const again = peer.decide({
    type: 'collaborator.set',
    app: APP,
    user: EVE,
    permissions: ['deploy', 'view', 'manage'],
  });
  expect(again).toMatchObject({ ok: true, drafts: [] });
  const owner = peer.decide({
    type: 'collaborator.set',
    app: APP,
    user: 'ada@example.com',
    permissions: null,
  });
  expect(refusal(owner).code).toBe('invalid_params');
});

test('ignores permissions and roles that only newer agents know', () => {
  const [peer] = two();
  const grant = { kind: 'collaborator.set', app: APP, user: EVE, permissions: ['fly', 'deploy'] };
  peer.write(grant);
  expect(peer.app().collaborators.get(EVE)?.permissions).toEqual(['view', 'deploy']);
  const crowned = { kind: 'user.set', user: EVE, role: 'emperor' };
  peer.write(crowned);
  expect(roleAt(peer)).toBeNull();
  expect(peer.view.quarantined.size).toBe(0);
});

test('a transfer removes the new owner from the collaborators and adds the previous owner', () => {
  const [peer] = two();
  peer.run({ type: 'collaborator.set', app: APP, user: EVE, permissions: PERMISSIONS });
  peer.run({ type: 'app.transfer', app: APP, to: EVE });
  expect(peer.app().owner).toBe(EVE);
  expect([...peer.app().collaborators.values()]).toMatchObject([
    { user: 'ada@example.com', permissions: ['view', 'deploy', 'operate'] },
  ]);
});

test('conflicting changes to a user converge after a partition, and the later write wins', () => {
  const [a, b] = two();
  a.run({ type: 'user.set', user: 'ada@example.com', role: 'admin' });
  makeToken(a, 't1', EVE, 'member');
  sync(a, b);
  a.run({ type: 'user.set', user: EVE, role: 'viewer' });
  b.run({ type: 'user.set', user: EVE, role: 'admin' });
  a.run({ type: 'collaborator.set', app: APP, user: EVE, permissions: ['deploy'] });
  b.run({ type: 'collaborator.set', app: APP, user: EVE, permissions: null });
  b.run({ type: 'token.update', token: 't1', hash: 'another' });
  a.run({ type: 'token.revoke', token: 't1' });
  sync(a, b);
  expect(a.view.users).toEqual(b.view.users);
  expect(a.app().collaborators).toEqual(b.app().collaborators);
  expect(b.view.tokens.get('t1')).toMatchObject({ hash: 'another', revoked: true });
  b.wall -= 1_000_000;
  b.run({ type: 'user.set', user: EVE, role: 'collaborator' });
  sync(a, b);
  expect(roleAt(a)).toBe('collaborator');
});

test('removing a user again revokes a token created on the other side of a partition', () => {
  const [a, b] = two();
  a.run({ type: 'user.set', user: 'ada@example.com', role: 'admin' });
  makeToken(a, 't1', EVE, 'member');
  sync(a, b);
  a.run({ type: 'user.set', user: EVE, role: null });
  makeToken(b, 't2', EVE);
  sync(a, b);
  // The token is still valid, but its user has no role, so it can access only their own apps.
  expect([roleAt(b), b.view.tokens.get('t2')?.revoked]).toEqual([null, false]);
  b.run({ type: 'user.set', user: EVE, role: null });
  expect(b.view.tokens.get('t2')?.revoked).toBe(true);
});
