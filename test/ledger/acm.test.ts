import { expect, test } from 'vitest';
import type { CertId } from '../../src/ids.ts';
import type { Command } from '../../src/ledger/command.ts';
import { certificateDuties, findWanted } from '../../src/ledger/domains/certificate-duties.ts';
import { orderDueAt } from '../../src/api/certificates/acm.ts';
import { domainResources } from '../../src/api/routing/domain.ts';
import { expiryProblems } from '../../src/monitoring/problems/checks/names.ts';
import { issue, setAcme } from './acm-history.ts';
import { appId, clusterWithApp, sealed, sync } from './builders.ts';
import type { TestPeer } from './builders.ts';

const APP = appId(1);
const WWW = 'www.example.com';
const OF = { app: APP, domain: 'domain 1' };
const UPLOADED = '00000000-0000-4000-8000-000000000009' as CertId;

const turn = (on: boolean): Command => ({ type: 'acm.set', app: APP, on });
const addDomain = (hostname = WWW, domain = OF.domain): Command => ({
  type: 'domain.add',
  app: APP,
  hostname,
  domain,
});
const open = (token: string): Command => ({
  type: 'acme.challenge',
  ...OF,
  challenge: { token, authorization: `${token}.thumb`, expiresAt: 1 },
});
const fail = (reason: string, over: readonly string[] = []): Command => ({
  type: 'acm.fail',
  ...OF,
  failure: { reason, status: 'failing', notBefore: null },
  over,
});
const upload = (...names: string[]): Command => ({
  type: 'cert.set',
  app: APP,
  cert: UPLOADED,
  name: 'heron-1',
  displayName: null,
  chain: 'theirs',
  key: sealed('theirs'),
  facts: { names, startsAt: 0, expiresAt: 90, issuer: '', subject: '', trusted: true },
});

/** A peer whose app has a domain and automatic certificates enabled. */
function ordering(): TestPeer {
  const [peer] = clusterWithApp(1);
  if (peer === undefined) throw new Error('no peer');
  for (const command of [setAcme(), addDomain(), turn(true)]) peer.run(command);
  return peer;
}

const certsOf = (peer: TestPeer) => [...peer.app().certs.values()];
const dutiesOf = (peer: TestPeer) => certificateDuties(peer.view).map(({ key }) => key);
const goingOf = (peer: TestPeer) => peer.app().acm.domains.get(OF.domain);

test('automatic certificates require an ACME account', () => {
  const [peer] = clusterWithApp(1);
  expect(() => peer?.run(turn(true))).toThrow(/no account with a certificate authority/);
  peer?.run(setAcme('ops@example.com'));
  expect(peer?.view.acme).toMatchObject({ email: 'ops@example.com' });
  peer?.run(turn(true));
  expect(peer?.app().acm.on).toBe(true);
});

test('each hostname has a permanent duty, except wildcards without a hook', () => {
  const peer = ordering();
  peer.run(addDomain('*.example.com', 'wild'));
  expect(dutiesOf(peer)).toEqual([expect.stringMatching(/^certificate\/www\.example\.com\/.+$/)]);
  peer.run(issue(OF, 'first'));
  expect(dutiesOf(peer)).toHaveLength(1);
  const before = dutiesOf(peer);
  peer.run(upload('*.example.com'));
  expect(certificateDuties(peer.view)).toMatchObject([{ format: 24 }]);
  expect(dutiesOf(peer)).not.toEqual(before);
  peer.run({ type: 'cert.remove', app: APP, cert: UPLOADED });
  expect(dutiesOf(peer)).toEqual(before);
  peer.run(turn(false));
  expect(dutiesOf(peer)).toEqual([]);
});

test('enabling again or changing the ACME settings restarts the duty', () => {
  const peer = ordering();
  const [before] = certificateDuties(peer.view);
  if (before === undefined) throw new Error('no duty');
  expect(findWanted(peer.view, before)).toMatchObject({ domain: { hostname: WWW }, cert: null });
  peer.run(turn(true));
  const [again] = dutiesOf(peer);
  expect(again).not.toBe(before.key);
  expect(findWanted(peer.view, before)).toBeNull();
  peer.run(setAcme('new@example.com'));
  expect(dutiesOf(peer)).not.toEqual([again]);
});

test('issuing a certificate clears its challenge and earlier failure in one write', () => {
  const peer = ordering();
  peer.run(open('t1'));
  peer.run(fail('refused'));
  expect(goingOf(peer)).toMatchObject({ failure: { reason: 'refused' }, challenges: [{ token: 't1' }] });
  peer.run(issue(OF, 'first', ['t1']));
  expect(certsOf(peer)).toMatchObject([{ chain: 'first', acm: OF.domain }]);
  expect(goingOf(peer)).toBeUndefined();
});

test('records a failure only if it differs from the last one', () => {
  const peer = ordering();
  expect(peer.run(fail('refused'))).toHaveLength(1);
  expect(peer.run(fail('refused'))).toHaveLength(0);
  expect(peer.run(fail('gone'))).toHaveLength(1);
});

test('enabling again clears failures', () => {
  const peer = ordering();
  peer.run(fail('refused'));
  peer.run(turn(true));
  expect(goingOf(peer)).toBeUndefined();
});

test('keeps concurrent challenges from two peers, and at most four abandoned ones', () => {
  const [a, b] = clusterWithApp(2);
  if (a === undefined || b === undefined) throw new Error('no peers');
  for (const command of [setAcme(), addDomain(), turn(true)]) a.run(command);
  sync(a, b);
  a.run(open('ta'));
  b.run(open('tb'));
  sync(a, b);
  const tokens = () => goingOf(b)?.challenges.map(({ token }) => token) ?? [];
  expect([...tokens()].sort()).toEqual(['ta', 'tb']);
  for (let n = 0; n < 9; n += 1) b.run(open(`t${n}`));
  expect(tokens()).toEqual(['t5', 't6', 't7', 't8']);
});

test('disabling removes automatic certificates and keeps uploaded ones', () => {
  const peer = ordering();
  peer.run(issue(OF, 'ordered'));
  peer.run(upload('other.example.com'));
  peer.run(open('t1'));
  peer.run(turn(false));
  expect(certsOf(peer).map(({ chain }) => chain)).toEqual(['theirs']);
  expect(goingOf(peer)).toBeUndefined();
  expect(() => peer.run(issue(OF, 'late'))).toThrow(/Automatic certificates are not enabled/);
});

test('an automatic certificate is removed with its domain, or replaced by an uploaded one', () => {
  const peer = ordering();
  peer.run(issue(OF, 'ordered'));
  peer.run(upload('other.example.com'));
  expect(certsOf(peer)).toHaveLength(2);
  peer.run({ ...upload(WWW), chain: 'newer' } as Command);
  expect(certsOf(peer).map(({ chain }) => chain)).toEqual(['newer']);
  peer.run({ type: 'cert.remove', app: APP, cert: UPLOADED });
  peer.run(issue(OF, 'again'));
  peer.run({ type: 'domain.remove', app: APP, hostname: WWW });
  expect(certsOf(peer)).toEqual([]);
});

test('an automatic certificate cannot be removed directly, and stays automatic when renamed', () => {
  const peer = ordering();
  peer.run(issue(OF, 'ordered'));
  const [cert] = certsOf(peer);
  if (cert === undefined) throw new Error('no certificate');
  expect(() => peer.run({ type: 'cert.remove', app: APP, cert: cert.id })).toThrow(
    /uses automatic certificates/,
  );
  const { id, name, chain, key, facts } = cert;
  const named = {
    type: 'cert.set',
    app: APP,
    cert: id,
    name,
    chain,
    key,
    facts,
    displayName: 'Shop',
  } as const;
  peer.run(named);
  expect(certsOf(peer)).toMatchObject([{ displayName: 'Shop', acm: OF.domain }]);
  peer.run({ ...named, chain: 'theirs' });
  expect(certsOf(peer)).toMatchObject([{ chain: 'theirs', acm: null }]);
});

const DAY = 24 * 3_600_000;

function lasting(command: Command, fromDay: number, toDay: number): Command {
  if (!('facts' in command)) throw new Error('no certificate');
  return { ...command, facts: { ...command.facts, startsAt: fromDay * DAY, expiresAt: toDay * DAY } };
}

const shownAt = (peer: TestPeer, day: number) =>
  domainResources(peer.app(), 'http://blog.localhost/', day * DAY, peer.view).at(-1);
const expiriesAt = (peer: TestPeer, day: number) => [...expiryProblems(peer.view, day * DAY)];

test.each([WWW, '*.example.com'])('an upload for %s serves until its successor is due and issued', (name) => {
  const peer = ordering();
  const uploaded = lasting(upload(name), 0, 365);
  peer.run(uploaded);
  peer.run({ type: 'domain.update', app: APP, hostname: WWW, cert: UPLOADED });
  expect(orderDueAt(findWanted(peer.view, certificateDuties(peer.view)[0]!)!)).toBe(335 * DAY);
  expect(shownAt(peer, 334)).toMatchObject({
    acm_status: 'cert issued',
    acm_status_reason: expect.stringMatching(/"heron-1" is in use.*orders an automatic one at 1970-12-02/),
  });
  expect(shownAt(peer, 335)?.acm_status).toBe('pending');
  peer.run(fail('no such name'));
  expect(shownAt(peer, 350)).toMatchObject({ acm_status: 'failing', sni_endpoint: { id: UPLOADED } });
  expect(expiriesAt(peer, 350)).toMatchObject([{ hint: expect.stringContaining('kith certs:auto') }]);

  peer.run(lasting(issue(OF, 'first'), 350, 440));
  peer.run({ ...uploaded, displayName: 'old' } as Command);
  expect(shownAt(peer, 351)).toMatchObject({ acm_status_reason: null, sni_endpoint: { name: 'otter-2' } });
  expect(expiriesAt(peer, 366)).toEqual([]);
  peer.run(turn(false));
  expect(expiriesAt(peer, 366)).toHaveLength(1);
});

test('an upload still expires while one of its domains has no successor', () => {
  const peer = ordering();
  peer.run(addDomain('*.example.com', 'wild'));
  peer.run(lasting(upload('*.example.com'), 0, 365));
  peer.run(lasting(issue(OF, 'first'), 340, 430));
  expect(expiriesAt(peer, 350)).toMatchObject([{ hint: expect.stringMatching(/^Replace it/) }]);
});

test('an order that ends after a new upload does not take over', () => {
  const peer = ordering();
  peer.run(lasting(upload(WWW), 0, 365));
  peer.run(lasting(issue(OF, 'late'), 0, 90));
  expect(shownAt(peer, 1)?.acm_status_reason).toContain('"heron-1" is in use');
});
