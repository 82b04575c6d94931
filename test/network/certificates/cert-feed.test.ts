import { pino } from 'pino';
import { expect, test } from 'vitest';
import { CertFeed, type Issuer } from '../../../agent/network/certificates/cert-feed.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { CertId } from '../../../src/ids.ts';
import type { Command } from '../../../src/ledger/command.ts';
import type { CertTable } from '../../../src/network/routing/choose-certificate.ts';
import { appId, clusterWithApp, createApp } from '../../ledger/builders.ts';
import type { TestPeer } from '../../ledger/builders.ts';

const log = pino({ level: 'silent' });
const ID = '00000000-0000-4000-8000-000000000001' as CertId;
const OTHER = '00000000-0000-4000-8000-000000000002' as CertId;
const issuer = (cert?: string): Issuer => ({
  keep: async (_use, wanted) =>
    Object.fromEntries(
      Object.entries(wanted).map(([id, names]) => [id, { cert: cert ?? names.join(), key: 'own' }]),
    ),
});
const usual = issuer();

function setCert(cert: CertId, expiresAt: number): Command {
  const facts = {
    names: ['www.example.com'],
    startsAt: 0,
    expiresAt,
    issuer: '',
    subject: '',
    trusted: false,
  };
  const fields = { displayName: null, chain: `chain of ${cert}`, key: new Uint8Array([1]), facts };
  return { type: 'cert.set', app: appId(1), cert, name: `otter-${cert.slice(-4)}`, ...fields };
}

/** Starts a feed on a single peer and records the tables it sends. */
function startFeed({ hasKeys = true } = {}) {
  const [peer] = clusterWithApp(1);
  if (peer === undefined) throw new Error('no peer');
  const sent: CertTable[] = [];
  const keys = { there: hasKeys };
  const feed = new CertFeed({
    open: (_app, name) => {
      if (!keys.there) throw new PlatformError('unavailable', 'no data key');
      return `key of ${name}`;
    },
    send: (table) => sent.push(table),
    suffixes: ['localhost', 'lan'],
    log,
  });
  const follow = async (by: Issuer | null = usual): Promise<CertTable | undefined> => {
    await feed.update(peer.view, by);
    return sent.at(-1);
  };
  return { peer, sent, keys, follow };
}

const nameOf = (peer: TestPeer): string => peer.view.apps.get(appId(1))?.name ?? '';

test('sends nothing until the cluster can issue certificates, so the router keeps its current ones', async () => {
  const { sent, follow } = startFeed();
  await follow(null);
  expect(sent).toEqual([]);
  expect(await follow()).toBeDefined();
});

test('issues a cluster certificate for each app, and a new one after a rename', async () => {
  const { peer, follow } = startFeed();
  const name = nameOf(peer);
  expect(await follow()).toMatchObject({
    ofApps: { [appId(1)]: { cert: `${name}.localhost,${name}.lan`, key: 'own' } },
    fallback: { cert: 'localhost,*.localhost,lan,*.lan,kith.local' },
  });
  peer.run({ type: 'app.update', app: appId(1), name: 'diary' });
  expect(await follow()).toMatchObject({ ofApps: { [appId(1)]: { cert: 'diary.localhost,diary.lan' } } });
  peer.run({ type: 'app.destroy', app: appId(1) });
  expect((await follow())?.ofApps).toEqual({});
});

test('sends certificates with decrypted keys and their domains, latest expiry first', async () => {
  const { peer, follow } = startFeed();
  peer.run(setCert(ID, 1));
  peer.run(setCert(OTHER, 2));
  peer.run({ type: 'domain.add', app: appId(1), hostname: 'www.example.com', domain: 'd', cert: ID });
  const table = await follow();
  expect(Object.keys(table?.certs ?? {})).toEqual([OTHER, ID]);
  expect(table?.certs[ID]).toMatchObject({ app: appId(1), key: `key of certificate:${ID}` });
  expect(table?.ofDomains).toEqual({ 'www.example.com': ID });
});

test('sends null once for a key that cannot be decrypted yet, and the key when it can', async () => {
  const { peer, sent, keys, follow } = startFeed({ hasKeys: false });
  peer.run(setCert(ID, 1));
  expect((await follow())?.certs[ID]).toMatchObject({ key: null });
  await follow();
  expect(sent).toHaveLength(1);
  keys.there = true;
  expect((await follow())?.certs[ID]).toMatchObject({ key: `key of certificate:${ID}` });
  expect(sent).toHaveLength(2);
});

test('sends nothing for changes that do not affect certificates', async () => {
  const { peer, sent, follow } = startFeed();
  await follow();
  peer.run({ type: 'app.update', app: appId(1), maintenance: true });
  await follow();
  expect(sent).toHaveLength(1);
  peer.run(createApp(2, 'shop'));
  await follow();
  expect(sent).toHaveLength(2);
});

test('retries a failed issuance after the next change', async () => {
  const { sent, follow } = startFeed();
  await expect(follow({ keep: () => Promise.reject(new Error('no luck')) })).rejects.toThrow('no luck');
  expect(sent).toEqual([]);
  expect(await follow()).toBeDefined();
});

test("with many apps, sends users' certificates before it issues the cluster's", async () => {
  const { peer, sent, follow } = startFeed();
  peer.run(setCert(ID, 1));
  for (let n = 2; n <= 60; n += 1)
    peer.run({ type: 'app.create', app: appId(n), name: `app-${n}`, fallbackName: `app-${n}` });
  await follow();
  expect(
    sent.map(({ certs, ofApps, isIssuing }) => [ID in certs, Object.keys(ofApps).length, isIssuing]),
  ).toEqual([
    [true, 0, true],
    [true, 60, undefined],
  ]);
});

test('the fallback certificate covers the floating addresses', async () => {
  const { peer, follow } = startFeed();
  await follow();
  peer.run({ type: 'address.set', address: '192.168.1.50', follows: null, isSet: true });
  expect((await follow())?.fallback?.cert).toContain('192.168.1.50');
  peer.run({ type: 'address.set', address: '192.168.1.50', follows: null, isSet: false });
  expect((await follow())?.fallback?.cert).not.toContain('192.168.1.50');
});

test('issues all certificates again from a new CA', async () => {
  const { follow } = startFeed();
  await follow();
  expect(await follow(issuer('new'))).toMatchObject({
    ofApps: { [appId(1)]: { cert: 'new' } },
    fallback: { cert: 'new' },
  });
});
