import { expect, test } from 'vitest';
import type { OpId } from '../../src/ids.ts';
import type { Command } from '../../src/ledger/command.ts';
import type { Verifier } from '../../src/ledger/credentials/credential-types.ts';
import { sweepIssued } from '../../src/ledger/issued/decide-issued.ts';
import { hostTokenNames } from '../../src/ledger/issued/fold-issued.ts';
import type { Issuer } from '../../src/ledger/issued/issued-types.ts';
import { issuedBy, openPasses } from '../../src/ledger/issued/passes.ts';
import { EVE } from './access-history.ts';
import { cluster, refusal, sync, testSigner, type TestPeer } from './builders.ts';

const BOB = 'bob@example.com';
const SOCKET: Issuer = { user: 'local@pi', pass: null };
const LINK: Verifier = { type: 'invitation', secretHash: 'h', expiresAt: 9e12 };
const PASSKEY: Verifier = { type: 'passkey', keyId: 'k', publicKey: 'p', origin: 'o', name: 'phone' };

const three = () => cluster(3) as [TestPeer, TestPeer, TestPeer];
const idsOf = (passes: readonly { id: string }[]) => passes.map(({ id }) => id).sort();
const open = ({ view }: TestPeer) => idsOf(openPasses(view));
const password = (n: number): Verifier => ({ type: 'password', hash: Uint8Array.of(n) });

function shown({ view }: TestPeer, id: string): Issuer & { pass: OpId } {
  const pass = openPasses(view).find((each) => each.id === id);
  if (pass?.user == null) throw new Error(`"${id}" is not open`);
  return { user: pass.user, pass: pass.op };
}

/** Without `by`, as an older agent writes it. */
function token(peer: TestPeer, id: string, by: Issuer | null, more: object = {}): void {
  const fields = { token: id, hash: id, user: EVE, description: '', expiresAt: null, ...(by && { by }) };
  peer.run({ type: 'token.create', ...fields, scopes: ['global'], role: 'member', ...more });
}

function hostToken(peer: TestPeer, id: string, by: Issuer | null = { user: 'kith', pass: null }): void {
  token(peer, id, by, hostTokenNames(peer.view.members.get(peer.id)?.name ?? ''));
}

function invite(peer: TestPeer, id: string, by: Issuer): void {
  peer.run({ type: 'invite.create', invite: id, secretHash: 's', expiresAt: 9e12, by });
}

function credential(peer: TestPeer, verifier: Verifier, by: Issuer, user = EVE): void {
  peer.run({ type: 'credential.set', user, id: verifier.type, verifier, keptToken: null, by });
}

function signIn(peer: TestPeer, id: string): void {
  const proven = shown(peer, 'password').pass;
  peer.run({ type: 'session.start', proven, token: id, hash: id, description: '', expiresAt: 9e12 });
}

/** Both peers sweep at the same time. */
function heal(a: TestPeer, b: TestPeer): void {
  sync(a, b);
  for (const peer of [a, b]) peer.run({ type: 'issued.sweep' });
  sync(a, b);
  expect(a.view.issued).toEqual(b.view.issued);
  expect(sweepIssued(a.fold)).toEqual([]);
}

test('removing a host ends its token and invitations, and one more step ends what it issued', () => {
  const [a, b] = three();
  hostToken(a, 'of a');
  hostToken(b, 'of b');
  token(b, 'fitter', SOCKET);
  invite(b, 'at b', SOCKET);
  credential(b, LINK, SOCKET);
  sync(a, b);
  invite(a, 'by b', shown(a, 'of b'));
  token(a, 'friend', shown(a, 'fitter'));
  a.run({ type: 'member.remove', peer: b.id });
  expect(open(a)).toEqual(['fitter', 'friend', 'of a']);
  expect(
    refusal(a.decide({ type: 'member.admit', peer: b.id, invite: 'by b', name: 'b' })).message,
  ).toContain('revoked');
  expect(idsOf(issuedBy(a.view, { host: b.id }))).toEqual(['fitter', 'friend']);
  a.run({ type: 'issued.end', host: b.id, keep: ['friend'] });
  a.run({ type: 'issued.sweep' });
  expect(open(a)).toEqual(['friend', 'of a']);
});

test.each(['in use', 'browser'])(
  "a host's token stays if it is old, or behind the caller's token (%s)",
  (caller) => {
    const [a, b] = three();
    hostToken(a, 'old', null);
    hostToken(a, 'in use');
    token(a, 'browser', shown(a, 'in use'), { session: 'link' });
    sync(a, b);
    b.run({ type: 'member.remove', peer: a.id, keep: [caller] });
    expect(open(b)).toEqual(['browser', 'in use', 'old']);
  },
);

test('a theft ends all that came from the host, also across a split, and can be repeated', () => {
  const [a, b, c] = three();
  hostToken(a, 'old', null);
  hostToken(b, 'of b');
  token(b, 'regenerated', SOCKET);
  sync(a, b);
  a.run({ type: 'token.update', token: 'regenerated', hash: 'new', by: shown(a, 'regenerated') });
  credential(b, LINK, shown(b, 'old'));
  b.run({ type: 'invitation.accept', proven: shown(b, 'invitation').pass, hash: Uint8Array.of(1) });
  sync(a, b);
  sync(b, c);
  b.run({ type: 'member.remove', peer: a.id });
  token(b, 'login', { user: EVE, pass: null });
  const end: Command = { type: 'issued.end', host: a.id, isStolen: true, keep: [] };
  b.run(end);
  token(a, 'after removal', SOCKET);
  sync(a, c);
  signIn(c, 'session');
  for (const id of ['old', 'session', 'after removal']) token(c, `from ${id}`, shown(c, id));
  heal(b, c);
  expect(open(c)).toEqual(['login', 'of b']);
  expect(b.decide(end)).toMatchObject({ drafts: [] });
});

test('a revoked invite admits no host, and a used one cannot be revoked', () => {
  const [a] = three();
  for (const id of ['lost', 'kept']) invite(a, id, SOCKET);
  a.run({ type: 'invite.revoke', invite: 'lost' });
  expect(open(a)).toEqual(['kept']);
  const admit = { type: 'member.admit', peer: testSigner(9).peer, name: 'shed' } as const;
  expect(refusal(a.decide({ ...admit, invite: 'lost' })).message).toContain('revoked');
  a.run({ ...admit, invite: 'kept' });
  expect(refusal(a.decide({ type: 'invite.revoke', invite: 'kept' })).message).toContain('"shed" has joined');
});

test.each<[string, Command, string[]]>([
  ['revoked', { type: 'token.revoke', token: 'leaked' }, ['earlier']],
  ['regenerated', { type: 'token.update', token: 'leaked', hash: 'new' }, ['earlier', 'leaked']],
  ['removed with its user', { type: 'user.set', user: EVE, role: null }, ['earlier']],
])('ends what a token issued across a split after it was %s', (_, end, left) => {
  const [a, b] = three();
  token(a, 'leaked', SOCKET);
  sync(a, b);
  const by = shown(b, 'leaked');
  token(b, 'earlier', by, { user: BOB });
  sync(a, b);
  a.run(end);
  token(b, 'child', by, { user: BOB });
  invite(b, 'invite', shown(b, 'child'));
  credential(b, PASSKEY, by);
  credential(b, password(1), by);
  credential(b, LINK, by, BOB);
  heal(a, b);
  expect(open(a)).toEqual(left);
});

test("a new password wins against a thief's later one from across a split", () => {
  const [a, b] = three();
  token(a, 'own', SOCKET);
  credential(a, password(1), shown(a, 'own'));
  sync(a, b);
  credential(a, password(2), shown(a, 'own'));
  b.wall = a.wall + 10_000;
  signIn(b, 'thief');
  token(b, 'spare', shown(b, 'thief'));
  credential(b, password(3), shown(b, 'thief'));
  heal(a, b);
  expect(open(a)).toEqual(['own', 'password']);
  expect(a.view.credentials).toMatchObject([password(2)]);
});

test('a token that regenerates itself and a password from a link stay valid', () => {
  const [a, b] = three();
  token(a, 'own', SOCKET);
  credential(a, LINK, SOCKET);
  sync(a, b);
  b.run({ type: 'token.update', token: 'own', hash: 'new', by: shown(b, 'own') });
  b.run({ type: 'invitation.accept', proven: shown(b, 'invitation').pass, hash: Uint8Array.of(1) });
  heal(a, b);
  expect(open(a)).toEqual(['own', 'password']);
});

test('removing a user ends their invitations, and lists their tokens for others', () => {
  const [a] = three();
  token(a, 'own', SOCKET);
  token(a, 'for bob', shown(a, 'own'), { user: BOB });
  invite(a, 'invite', shown(a, 'own'));
  credential(a, LINK, shown(a, 'own'), BOB);
  a.run({ type: 'user.set', user: 'Eve@example.com', role: null });
  expect([open(a), idsOf(issuedBy(a.view, { user: EVE }))]).toEqual([['for bob'], ['for bob']]);
});
