// @module-tag pebble
import { generateKeyPairSync, randomUUID, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { AutoCertificates } from '../../../agent/network/certificates/auto-certificates.ts';
import type { AppId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { certificateDuties } from '../../../src/ledger/domains/certificate-duties.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { answerChallenge } from '../../../src/network/routing/answer-challenge.ts';
import { LedgerPeer } from '../../api/ledger-peer.ts';
import { certificateFor } from '../../helpers/certificates.ts';
import { eventually } from '../../helpers/eventually.ts';
import { Pebble } from './pebble.ts';
import { freshKey, orderCertificate } from '../../../agent/network/certificates/order-certificate.ts';
import { replaceAccount } from '../../../agent/network/certificates/replace-account.ts';
import { HEAD_BYTES } from '../../../src/ledger/key-id.ts';
import { testSigner } from '../../ledger/builders.ts';
import { sealedWith, theftOf } from '../../ledger/theft-commands.ts';

const WWW = 'www.example.com';
const APP = '11111111-2222-4333-8444-555555555555' as AppId;
const WAIT = { withinMs: 60_000 };
/** Log lines from the ordering peers. */
const lines: string[] = [];
const log = pino({ level: 'info' }, { write: (line: string) => void lines.push(line) });
const ACCOUNT_KEY = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  .privateKey.export({ format: 'pem', type: 'pkcs8' })
  .toString();
const pebble = new Pebble();

beforeAll(() => pebble.start());
afterAll(() => pebble[Symbol.asyncDispose]());

/** Its sealed values name their data key, which tells whether they are exposed. */
class KeyedPeer extends LedgerPeer {
  override seal(_owner: string, _name: string, value: string): Uint8Array {
    return sealedWith(this.view().dataKey ?? '', value);
  }

  override open(_owner: string, _name: string, sealed: Uint8Array): string {
    return Buffer.from(sealed.subarray(HEAD_BYTES)).toString();
  }
}

/** A ledger with an app that needs a certificate, and an HTTP server for the ledger's challenges. */
class Ordering implements AsyncDisposable {
  readonly localPeer = new KeyedPeer();
  readonly #stop = new AbortController();
  readonly #work: Promise<void>[] = [];
  readonly #router: Server;

  constructor(directory: string, ca: string | null, accountKey = ACCOUNT_KEY) {
    this.#router = createServer(({ url = '', headers: { host = '' } }, response) => {
      const { challenges = [] } = [...this.app.acm.domains.values()][0] ?? {};
      const table = { challenges: { [WWW]: challenges } } as never;
      const found = answerChallenge(table, { method: 'GET', target: url, host, body: 0 }, Date.now());
      response.writeHead(found === null ? 404 : 200).end(found ?? '');
    });
    const key = this.localPeer.seal('cluster', '', accountKey);
    this.write({ type: 'acme.set', directory, email: null, ca, key });
    this.write({ type: 'app.create', app: APP, name: 'blog', fallbackName: 'blog' });
    this.write({ type: 'domain.add', app: APP, hostname: WWW, domain: randomUUID() });
    this.write({ type: 'acm.set', app: APP, on: true });
  }

  get app(): App {
    const app = this.localPeer.view().apps.get(APP);
    if (app === undefined) throw new Error('no app');
    return app;
  }

  get chain(): string | undefined {
    return [...this.app.certs.values()][0]?.chain;
  }

  get failure() {
    return [...this.app.acm.domains.values()][0]?.failure;
  }

  async listen(): Promise<number> {
    this.#router.listen(0, '127.0.0.1');
    await once(this.#router, 'listening');
    return (this.#router.address() as AddressInfo).port;
  }

  write(command: Command): void {
    this.localPeer.write(command, { user: 'kith', request: null });
  }

  reportTheft(): void {
    const { peer } = testSigner(1);
    this.write({ type: 'member.admit', peer, invite: null, name: 'shed' });
    for (const command of theftOf(peer, 'ab'.repeat(8))) this.write(command);
  }

  /** Starts another worker that believes it has the certificate duty. */
  begin(now: () => number = Date.now): void {
    const [duty] = certificateDuties(this.localPeer.view());
    if (duty === undefined) throw new Error('no duty');
    this.#work.push(
      this.#carry(
        new AutoCertificates({ dir: { path: '/nonexistent' }, localPeer: this.localPeer, log, now }),
        duty,
      ),
    );
  }

  async #carry(issuer: AutoCertificates, duty: Duty): Promise<void> {
    const { signal } = this.#stop;
    await issuer.work(duty, signal).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    this.#router.close();
    this.#router.closeAllConnections();
    await Promise.all(this.#work);
  }
}

test('two concurrent orders leave one certificate, no challenge and no failure', async () => {
  await using ordering = new Ordering(pebble.directory, pebble.ca);
  pebble.router = await ordering.listen();
  const issued = (): number => lines.filter((line) => line.includes('"certificate issued"')).length;
  ordering.begin();
  ordering.begin();
  await eventually(() => issued() === 2, WAIT);
  expect(ordering.app.acm.domains.size).toBe(0);
  expect(ordering.app.certs.size).toBe(1);
});

test('renews a certificate in place with a new key', async () => {
  await using ordering = new Ordering(pebble.directory, pebble.ca);
  pebble.router = await ordering.listen();
  ordering.begin();
  const first = await eventually(() => ordering.chain, WAIT);
  const [before] = ordering.app.certs.values();
  ordering.begin(() => Date.now() + 4 * 365 * 24 * 3_600_000);
  await eventually(() => ordering.chain !== first, WAIT);
  const [after] = ordering.app.certs.values();
  expect(after).toMatchObject({ id: before?.id, name: before?.name, acm: before?.acm });
  expect(after?.key).not.toEqual(before?.key);
});

test("records the authority's Retry-After in the ledger for the next peer", async () => {
  const { cert, key, ca } = await certificateFor('127.0.0.1');
  const asked: string[] = [];
  const server = createTlsServer({ cert, key }, ({ url = '' }, response) => {
    asked.push(url);
    const problem = {
      type: 'urn:ietf:params:acme:error:rateLimited',
      detail: 'too many\r\n\u001b[2Jcertificates',
    };
    response.writeHead(429, { 'retry-after': '3600' }).end(JSON.stringify(problem));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await using ordering = new Ordering(`https://127.0.0.1:${port}/dir`, ca);
  ordering.begin();
  const { reason, notBefore } = await eventually(() => ordering.failure, WAIT);
  expect(reason).toBe('The certificate authority rejected the request: too many [2Jcertificates');
  expect(notBefore).toBeGreaterThan(Date.now() + 3_500_000);
  expect(asked).toEqual(['/dir']);
  server.close();
});

test.for([
  ['https://127.0.0.1:1/dir', 'connect ECONNREFUSED'],
  ['pebble', 'unable to verify the first certificate|self-signed certificate'],
])('reports why the authority cannot be reached: %s', async ([directory, reason = '']) => {
  await using ordering = new Ordering(directory === 'pebble' ? pebble.directory : (directory ?? ''), null);
  ordering.begin();
  expect((await eventually(() => ordering.failure, WAIT)).reason).toMatch(
    new RegExp(`cannot be reached at "https://.*": .*(${reason})`),
  );
});

test('after a theft, closes the account, orders again and revokes the old certificate', async ({
  signal,
}) => {
  const { directory, ca } = pebble;
  const accountKey = await freshKey();
  await using ordering = new Ordering(directory, ca, accountKey);
  pebble.router = await ordering.listen();
  ordering.begin();
  const first = await eventually(() => ordering.chain, WAIT);
  // The second ledger finds the account closed, like a peer that takes over after a crash.
  await using resumed = new Ordering(directory, ca, accountKey);
  for (const each of [ordering, resumed]) {
    const before = each.localPeer.view().acme?.key;
    each.reportTheft();
    await replaceAccount({ localPeer: each.localPeer, log }, signal);
    expect(each.localPeer.view().acme?.key).not.toEqual(before);
  }
  await expect(
    orderCertificate({
      directory,
      ca,
      accountKey,
      email: null,
      hostname: WWW,
      signal,
      publish: async () => {},
    }),
  ).rejects.toThrow('deactivated');
  ordering.begin();
  const revoked = await eventually(
    () => lines.find((line) => line.includes('stolen certificate revoked')),
    WAIT,
  );
  expect(revoked).toContain(new X509Certificate(first).serialNumber);
  expect(ordering.chain).not.toBe(first);
});

test('keeps a stolen account key until the authority can be asked to close the account', async ({
  signal,
}) => {
  await using ordering = new Ordering(pebble.directory, null);
  ordering.reportTheft();
  const { localPeer } = ordering;
  const before = localPeer.view().acme;
  await expect(replaceAccount({ localPeer, log }, signal)).rejects.toThrow('cannot be reached');
  expect(localPeer.view().acme).toBe(before);
});
