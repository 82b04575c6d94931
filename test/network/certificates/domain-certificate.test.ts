import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createDomainCa, issueDomainLeaf } from '../../../agent/api/ca.ts';
import { wildcardDueAt } from '../../../src/api/certificates/acm.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { wildcardDuties } from '../../../src/ledger/https/https-duties.ts';
import type { SealedPair } from '../../../src/ledger/https/https-types.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { clusterWithApp, sync, type TestPeer } from '../../ledger/builders.ts';

const DAY_MS = 24 * 3_600_000;
const key = new Uint8Array([1]);
const pair = (cert: string): SealedPair => ({
  cert,
  key,
  startsAt: 0,
  expiresAt: 90 * DAY_MS,
  unknownTo: [],
});
const enable = (authority: SealedPair | null): Command => ({
  type: 'https.set',
  domain: { name: 'home.lan', isOn: true, authority },
});

function twoPeers(): readonly [TestPeer, TestPeer] {
  const [a, b] = clusterWithApp(2);
  if (a === undefined || b === undefined) throw new Error('no peers');
  return [a, b];
}

test.each([
  ['home.lan', '*.home.lan', 'OK'],
  [`${'a'.repeat(60)}.lan`, `*.${'a'.repeat(60)}.lan`, 'OK'],
  ['home.lan', 'otherhome.lan', 'permitted subtree violation'],
  ['home.lan', '192.0.2.1', 'excluded subtree violation'],
  ['home.lan', '2001:db8::1', 'excluded subtree violation'],
])('OpenSSL checks the root of %s against %s: %s', { tags: ['openssl'] }, async (domain, name, verdict) => {
  await using dir = await tempDir();
  const ca = await createDomainCa(domain);
  writeFileSync(join(dir.path, 'root'), ca.certPem);
  writeFileSync(join(dir.path, 'leaf'), (await issueDomainLeaf(ca, [domain, name])).certPem);
  const args = ['verify', '-x509_strict', '-purpose', 'sslserver', '-CAfile', 'root', 'leaf'];
  expect(spawnSync('openssl', args, { cwd: dir.path }).output.join('')).toContain(verdict);
});

test('both sides of a split end with the same root', () => {
  const [a, b] = twoPeers();
  a.run(enable(pair('first')));
  b.run(enable(pair('second')));
  sync(a, b);
  sync(b, a);
  expect(a.view.https.domain?.authority?.cert).toBe(b.view.https.domain?.authority?.cert);
});

test('a public wildcard is due at once, again before it expires, and after a rotation', () => {
  const [peer] = twoPeers();
  peer.run({ type: 'acme.set', directory: 'https://ca.test', email: null, ca: null, key });
  expect(() => peer.run(enable(null))).toThrow('no DNS hook');
  peer.run({ type: 'acme.dns', hook: { zones: ['home.lan'], url: null, waitSeconds: 0 } });
  peer.run(enable(null));
  expect(wildcardDuties(peer.view)).toHaveLength(1);
  expect(wildcardDueAt(peer.view)).toBe(0);
  const ask = peer.view.https.domain?.by ?? expect.unreachable();
  peer.run({ type: 'https.issue', wildcard: { name: 'home.lan', ask, pair: pair('leaf') } });
  expect(wildcardDueAt(peer.view) / DAY_MS).toBeCloseTo(58, -1);
  peer.run(enable(null));
  expect(wildcardDueAt(peer.view)).toBe(0);
  expect(peer.view.https.wildcard).not.toBeNull();
});
