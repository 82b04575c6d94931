// @module-tag pebble
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { issueDomainLeaf } from '../../agent/api/ca.ts';
import { DAY_MS } from '../../src/durations.ts';
import type { DomainResource } from '../../src/api/routing/domain.ts';
import type { SniEndpointResource } from '../../src/api/certificates/sni-endpoint.ts';
import { Pebble } from '../network/certificates/pebble.ts';
import { testAuthority } from '../helpers/certificates.ts';
import { eventually } from '../helpers/eventually.ts';
import { filesWith } from '../helpers/files-with.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { useCluster, WAIT_MS } from './cluster.ts';
import type { Peer } from './peer.ts';
import { serialShown } from './serial-shown.ts';
import type { DoctorResource } from '../../src/monitoring/problems/doctor.ts';

const LONG = { timeout: 480_000 };
const APP = 'shop';
const WWW = 'www.example.com';
const cluster = useCluster(3);
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');
const cedar = cluster.peer('cedar');
const pebble = new Pebble();

beforeAll(() => pebble.start());
afterAll(() => pebble[Symbol.asyncDispose]());

const routerPort = (peer: Peer): number => Number(new URL(peer.agent.ready.http).port);

async function domainOf(peer: Peer, hostname: string): Promise<DomainResource> {
  return await peer.call(`/apps/${APP}/domains/${hostname}`);
}

function statusIs(
  peer: Peer,
  hostname: string,
  status: DomainResource['acm_status'],
): Promise<DomainResource> {
  return eventually(
    async () => {
      const found = await domainOf(peer, hostname);
      if (found.acm_status === status) return found;
      throw new Error(`"${hostname}" is ${found.acm_status}: ${found.acm_status_reason}`);
    },
    { withinMs: WAIT_MS, everyMs: 100 },
  );
}

/** The serial number of the automatic certificate for this hostname. */
async function serialOf(peer: Peer, hostname: string): Promise<string | undefined> {
  const certs = await peer.call<readonly SniEndpointResource[]>(`/apps/${APP}/sni-endpoints`);
  const cert = certs.find(({ ssl_cert: { acm, cert_domains: names } }) => acm && names.includes(hostname));
  return cert === undefined ? undefined : new X509Certificate(cert.certificate_chain).serialNumber;
}

async function allShow(hostname: string, serial: string | undefined, peers = cluster.peers): Promise<void> {
  expect(serial).toBeDefined();
  for (const peer of peers)
    await eventually(async () => (await serialShown(peer, hostname)) === serial, {
      withinMs: WAIT_MS,
      everyMs: 100,
    });
}

/** Counts the orders for this hostname in the peer's log. */
function ordersAt({ dir }: Peer, hostname: string): number {
  const isOrder = (line: string): boolean =>
    line.includes('"ordering a certificate"') && line.includes(`"${hostname}"`);
  return readFileSync(`${dir}.log`, 'utf8').split('\n').filter(isOrder).length;
}

/** The peers that have started an order for this hostname. */
function issuersOf(hostname: string): readonly Peer[] {
  return cluster.peers.filter((peer) => ordersAt(peer, hostname) > 0);
}

test('orders nothing without an ACME account, and explains who can create one', LONG, async () => {
  await ash.kith(['apps:create', APP, '--no-remote']);
  await ash.kith(['domains:add', WWW, '-a', APP]);
  const refused = await ash.tryKith(['certs:auto:enable', '-a', APP]);
  expect(refused.status).not.toBe(0);
  expect(refused.stderr).toContain('kith certs:issuer:set EMAIL --agree');
  const disagreed = await ash.tryKith(['acme:set', 'ops@example.com']);
  expect(disagreed.stderr).toContain('terms of service of the certificate authority');
});

test(
  "every peer serves a domain's certificate, no matter which peer received the challenge",
  LONG,
  async () => {
    pebble.router = routerPort(cedar);
    const set = [
      'acme:set',
      'ops@example.com',
      '--agree',
      '--directory',
      pebble.directory,
      '--ca',
      pebble.caFile,
    ];
    expect(await ash.kith(set)).toContain(pebble.directory);
    await eventually(async () => (await birch.kith(['acme'])).includes(pebble.directory), {
      withinMs: WAIT_MS,
    });
    const said = await birch.kith(['certs:auto:enable', '--wait', '-a', APP]);
    expect(said).toMatch(/www\.example\.com +Certificate issued/);
    await allShow(WWW, await serialOf(birch, WWW));
    expect(await domainOf(birch, WWW)).toMatchObject({ acm_status: 'cert issued', acm_status_reason: null });
    expect(await birch.call(`/apps/${APP}`)).toMatchObject({ acm: true });
  },
);

test("a domain fails with the CA's reason until it points to the cluster", LONG, async () => {
  const away = 'away.example.com';
  const problems = async () => (await cedar.call<DoctorResource>('/kith/doctor')).problems;
  await pebble.point(away, '127.0.0.9');
  await ash.kith(['domains:add', away, '-a', APP]);
  const { acm_status_reason: reason } = await statusIs(cedar, away, 'failing');
  expect(reason).toMatch(/cannot verify "away\.example\.com": .*acme-challenge\/….*127\.0\.0\.9/);
  expect(await problems()).toContainEqual(
    expect.objectContaining({
      id: 'certificate_not_ordered',
      message: expect.stringContaining(reason ?? ''),
    }),
  );
  await pebble.point(away, '127.0.0.1');
  await ash.json(['certs:auto:refresh', '-a', APP]);
  await statusIs(cedar, away, 'cert issued');
  const messages = async () => (await problems()).map(({ message }) => message).join('\n');
  await expect.poll(messages, { timeout: WAIT_MS }).not.toContain(away);
});

test('a wildcard domain fails immediately with a reason', LONG, async () => {
  await ash.kith(['domains:add', '*.example.com', '-a', APP]);
  const failed = await statusIs(ash, '*.example.com', 'failed');
  expect(failed.acm_status_reason).toContain('wildcard');
  await ash.kith(['domains:remove', '*.example.com', '-a', APP]);
});

test('an uploaded wildcard certificate serves until it is due, and then an automatic one', LONG, async () => {
  const host = 'www.example.org';
  await using dir = await tempDir();
  const [crt, key] = [join(dir.path, 'wild.crt'), join(dir.path, 'wild.key')];
  /** Writes a certificate that lasts 90 days. @returns its serial number */
  const write = async (ageDays: number): Promise<string> => {
    const from = Date.now() - ageDays * DAY_MS;
    const { certPem, keyPem } = await issueDomainLeaf(await testAuthority(), ['*.example.org'], from);
    writeFileSync(crt, certPem);
    writeFileSync(key, keyPem);
    return new X509Certificate(certPem).serialNumber;
  };
  const shown = (): Promise<string> => ash.kith(['certs:auto', '-a', APP]);
  const uploaded = await write(59);
  const { name } = await ash.json<SniEndpointResource>(['certs:add', crt, key, '-a', APP]);
  await ash.kith(['domains:add', host, '-a', APP]);
  await allShow(host, uploaded);
  const said = await shown();
  expect(said).toMatch(/www\.example\.org +Your upload is in use/);
  expect(said).toMatch(new RegExp(`"${name}" is in use.*Kith orders an automatic one at`));
  expect(issuersOf(host)).toEqual([]);

  await write(61);
  await ash.kith(['certs:update', crt, key, '--name', name, '-a', APP, '--confirm', APP]);
  await allShow(host, await eventually(() => serialOf(ash, host), { withinMs: WAIT_MS, everyMs: 100 }));
  expect(await shown()).toMatch(/www\.example\.org +Certificate issued/);
  await ash.kith(['certs:remove', '--name', name, '-a', APP, '--confirm', APP]);
  await ash.kith(['domains:remove', host, '-a', APP]);
});

test('another peer orders again when the ordering peer dies mid-order', LONG, async () => {
  const host = 'hard.example.com';
  pebble.router = null;
  await ash.kith(['domains:add', host, '-a', APP]);
  await eventually(() => pebble.held > 0, { withinMs: WAIT_MS });
  const issuer = await eventually(() => issuersOf(host)[0], { withinMs: WAIT_MS });
  issuer.kill();
  const survivors = cluster.peers.filter((peer) => peer !== issuer);
  expect(survivors).toHaveLength(2);
  const [first, second] = survivors;
  if (first === undefined || second === undefined) throw new Error('Expected two surviving peers');
  pebble.router = routerPort(first);
  await statusIs(second, host, 'cert issued');
  await allShow(host, await serialOf(second, host), survivors);
  expect(issuersOf(host).length).toBeGreaterThan(1);
  await issuer.start();
  await allShow(host, await serialOf(second, host), [issuer]);
});

test('renews a certificate before it expires, after a switch to another CA and account', LONG, async () => {
  const host = 'brief.example.com';
  await using brief = new Pebble();
  await brief.start({ validSeconds: 20 });
  brief.router = routerPort(birch);
  const ordered = (): readonly number[] => cluster.peers.map((peer) => ordersAt(peer, WWW));
  const orderedBefore = ordered();
  await ash.json(['acme:set', '--agree', '--directory', brief.directory, '--ca', brief.caFile]);
  await ash.kith(['domains:add', host, '-a', APP]);
  await statusIs(ash, host, 'cert issued');
  const before = await serialOf(ash, host);
  await eventually(async () => (await serialOf(ash, host)) !== before, { withinMs: WAIT_MS, everyMs: 100 });
  await eventually(async () => (await serialShown(cedar, host)) !== before, {
    withinMs: WAIT_MS,
    everyMs: 100,
  });
  // The other certificates are not due for renewal.
  expect(ordered()).toEqual(orderedBefore);
  await ash.kith(['domains:remove', host, '-a', APP]);
  expect(await serialOf(ash, host)).toBeUndefined();
});

test('no peer stores an account key or certificate key in plain text', () => {
  expect(filesWith(cluster.dir, 'PRIVATE KEY')).toEqual([]);
});

test(
  'disabling automatic certificates removes them, and every peer falls back to its default',
  LONG,
  async () => {
    const serial = await serialOf(ash, WWW);
    await birch.kith(['certs:auto:disable', '-a', APP, '--confirm', APP]);
    expect(await birch.call(`/apps/${APP}/sni-endpoints`)).toEqual([]);
    expect(await domainOf(birch, WWW)).toMatchObject({ acm_status: null, acm_status_reason: null });
    for (const peer of cluster.peers)
      await eventually(async () => (await serialShown(peer, WWW)) !== serial, {
        withinMs: WAIT_MS,
        everyMs: 100,
      });
  },
);
