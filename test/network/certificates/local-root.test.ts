import { spawnSync } from 'node:child_process';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createClusterCa, issueLeaf, issueSteadyLeaf, localRootOf } from '../../../agent/api/ca.ts';
import { leafKeeper } from '../../../agent/boot/network/leaf-keeper.ts';
import { LocalTls } from '../../../agent/boot/network/local-tls.ts';
import type { AgentConfig } from '../../../agent/boot/config/config.ts';
import { liveApps } from '../../../src/api/app.ts';
import { isUnderLocalRoot } from '../../../src/lib/names/local-root-names.ts';
import type { TlsPair } from '../../../src/network/routing/choose-certificate.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { clusterWithApp } from '../../ledger/builders.ts';

/** The example key of RFC 6979, A.2.5, and a certificate for it. */
const KEY = createPrivateKey({
  format: 'der',
  type: 'sec1',
  key: Buffer.from(
    '30310201010420c9afa9d845ba75166b5c215767b1d6934e50c3db36e89b127b8a622b120f6721a00a06082a8648ce3d030107',
    'hex',
  ),
});
const FIXED_CA = {
  keyPem: KEY.export({ type: 'pkcs8', format: 'pem' }).toString(),
  certPem: `-----BEGIN CERTIFICATE-----
MIIBcjCCARmgAwIBAgIUSlau7hVM0lMQTlGwCja7aydXVA4wCgYIKoZIzj0EAwIw
DzENMAsGA1UEAwwEVGVzdDAeFw0yNjEyMzAwMTE0NTVaFw00NjEyMjUwMTE0NTVa
MA8xDTALBgNVBAMMBFRlc3QwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAARg/tS6
JVqdMclh63TGNW1owEm4kjth+mzmaWIuYPKftnkD/hAIuLyZpBrp6VYovGTy8bIM
LX6fUXejwpTURiKZo1MwUTAdBgNVHQ4EFgQUGpVpV5vOMpqULQdpycC1ZDFWNxAw
HwYDVR0jBBgwFoAUGpVpV5vOMpqULQdpycC1ZDFWNxAwDwYDVR0TAQH/BAUwAwEB
/zAKBggqhkjOPQQDAgNHADBEAiAWEZEphkp6SsxhqgYsDb3QUd0WiCn54t8V/mNJ
gNS+eQIgCm5pzZ10MAGuLjOwc8RWJqS4Wi9pl5rdR03mjB8QmS8=
-----END CERTIFICATE-----`,
};
const ca = await createClusterCa();
const { view } = clusterWithApp(1)[0] ?? expect.unreachable();

function host(names: readonly string[], config: Partial<AgentConfig> = {}, state = { ca }): LocalTls {
  const parts = {
    view: () => ({ ...view, ca: { ...(view.ca ?? expect.unreachable()), cert: state.ca.certPem } }),
    keys: { has: () => true, open: () => state.ca.keyPem },
  };
  return new LocalTls(
    {
      ...parts,
      leaves: leafKeeper(parts, 'cluster'),
      own: { names, floating: ['192.168.1.50', '2001:db8::50'] },
      config: { advertise: [], domain: null, ...config },
    },
    'Attic.example.com',
  );
}

const namesIn = (pair?: TlsPair | null) => new X509Certificate(pair?.cert ?? '').subjectAltName;

test('the local root and a leaf keep the fingerprints that people have compared', () => {
  const made = [
    localRootOf(FIXED_CA),
    issueSteadyLeaf(FIXED_CA, ['kith.local'], 57 * 365 * 86_400_000).certPem,
  ];
  expect(made.map((pem) => new X509Certificate(pem).fingerprint)).toEqual([
    '17:FF:40:8E:80:40:72:3E:82:08:B2:7B:F3:D3:19:81:EC:CD:A5:58',
    '52:F4:83:74:A5:7B:8A:88:C9:08:D8:8B:9D:9A:E0:F8:42:96:5B:AB',
  ]);
});

test.each([
  ['blog.local', true],
  ['172.31.255.1', true],
  ['100.127.0.1', true],
  ['fd12::1', true],
  ['example.com', false],
  ['blog.notlocal', false],
  ['172.32.0.1', false],
  ['2001:db8::1', false],
])('the local root is valid for %s: %s', { tags: ['openssl'] }, async (name, isValid) => {
  await using dir = await tempDir();
  const files = { root: localRootOf(ca), ca: ca.certPem, leaf: (await issueLeaf(ca, [name])).certPem };
  for (const [file, pem] of Object.entries(files)) writeFileSync(join(dir.path, file), pem);
  const args = 'verify -x509_strict -check_ss_sig -purpose sslserver -CAfile root -untrusted ca leaf';
  const verdict = spawnSync('openssl', args.split(' '), { cwd: dir.path }).output.join('');
  expect(verdict).toContain(isValid ? 'OK' : 'permitted subtree violation');
  expect(isUnderLocalRoot(name)).toBe(isValid);
});

test('a host leaves its public names out only for clients that call a local one', () => {
  const tls = host(['192.168.1.7', '2001:db8::7', 'attic.example.com']);
  expect(namesIn(tls.forApi('192.168.1.7'))).toContain('192.168.1.7');
  expect(namesIn(tls.forApi('attic.local'))).toContain('attic.local');
  expect(namesIn(tls.forApi('192.168.1.7'))).not.toMatch(/2001|example/);
  for (const name of ['2001:db8::7', '2001:db8::50', 'attic.example.com'])
    expect(tls.forApi(name)).toBeNull();
});

test('a host behind a forwarded public address keeps that address in its certificate', () => {
  const tls = host(['203.0.113.5', '10.0.0.5'], { advertise: [{ host: '203.0.113.5', port: null }] });
  expect(tls.forApi('10.0.0.5')).toBeNull();
  expect(namesIn(tls.forApi('kith.local'))).not.toContain('203.0.113.5');
});

test.each(['kith.local', '192.168.1.50'])('all hosts show the same certificate at %s', (name) => {
  const pair = host(['192.168.1.7']).forApi(name);
  expect(namesIn(pair)).toContain(name);
  expect(host(['192.168.1.8']).forApi(name)).toEqual(pair);
});

test('with --domain, an app gets a second certificate without that domain', async () => {
  const name = `${liveApps(view)[0]?.name}.local`;
  const pairs = await host([], { domain: 'example.com' }).forRouter({});
  expect(namesIn(pairs[name])).toContain(name);
  expect(namesIn(pairs[name])).not.toContain('example.com');
});

test('a new CA replaces the root and the keys of the leaves', () => {
  const state = { ca };
  const tls = host([], {}, state);
  const before = [tls.root(), tls.forApi('kith.local')?.key];
  state.ca = FIXED_CA;
  expect(tls.root()).not.toBe(before[0]);
  expect(tls.forApi('kith.local')?.key).not.toBe(before[1]);
});
