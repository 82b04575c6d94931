import { X509Certificate } from 'node:crypto';
import dnsPacket from 'dns-packet';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { makeCertificate, peerOfCertificate } from '../../agent/hosts/mesh/certificate.ts';
import { identityFromSeed } from '../../agent/hosts/mesh/identity.ts';
import { mustBeSigned } from '../../src/api/hosts/package-signature.ts';
import type { AppId, PeerId } from '../../src/ids.ts';
import { parseImageConfig, parseManifest } from '../../src/lib/images/manifest.ts';
import {
  parseMessage,
  writeLegacyResponse,
  writeProbes,
  writeResponses,
} from '../../src/network/local-names/messages.ts';
import { LogPage, parsePage } from '../../src/monitoring/logs/page.ts';
import { formatInvite, parseInvite } from '../../src/peer/invite-token.ts';
import { answerQuery, isQuery, refuseQuery } from '../../src/network/routing/ports/service-dns.ts';
import { parseArchive } from '../../src/data/databases/postgres-archive.ts';
import { damaged, orRefusal, SEEDED } from './inputs.ts';

const DIGEST = `sha256:${'a'.repeat(64)}`;

test('every DNS query gets a response with its id', () => {
  const valid = dnsPacket.encode({ id: 7, type: 'query', questions: [{ name: 'db', type: 'A' }] });
  fc.assert(
    fc.property(damaged(valid).filter(isQuery), (query) => {
      const response = answerQuery(query, { db: '10.0.0.2' }) ?? refuseQuery(query);
      expect([response.readUInt16BE(), isQuery(response)]).toEqual([query.readUInt16BE(), false]);
    }),
    SEEDED,
  );
});

test('a damaged multicast DNS message is ignored, or its questions can be answered', () => {
  const statement = { name: 'blog.local', addresses: ['192.0.2.1', '2001:db8::1'] };
  const valid = [...writeProbes([statement], 'mark'), ...writeResponses([statement], 'mark')];
  fc.assert(
    fc.property(fc.oneof(...valid.map(damaged)), (packet) => {
      for (const question of parseMessage(packet)?.questions ?? []) {
        if (question.name !== statement.name) continue;
        const { questions } = dnsPacket.decode(
          Buffer.from(writeLegacyResponse(1, question, statement.addresses)),
        );
        expect(questions).toMatchObject([{ name: question.spelling, type: question.type }]);
      }
    }),
    SEEDED,
  );
});

test('a damaged page of logs gives only lines with whole numbers', () => {
  const page = new LogPage(Buffer.alloc(256));
  for (const seq of [1, 2, 3]) page.add(seq, { timeUs: seq, source: 'app', process: 'web.1', text: 'é' });
  fc.assert(
    fc.property(damaged(page.bytes), (sent) => {
      const lines = [...parsePage(sent, 'app' as AppId, 'peer' as PeerId, 0)];
      expect(lines.flatMap(({ seq, timeUs }) => [seq, timeUs]).every(Number.isSafeInteger)).toBe(true);
    }),
    SEEDED,
  );
});

test("an image's manifest and configuration are refused, or have valid digests", async () => {
  const or = (valid: unknown) =>
    fc.oneof(
      { weight: 5, arbitrary: fc.constant(valid) },
      { weight: 1, arbitrary: fc.jsonValue({ maxDepth: 1 }) },
    );
  const blob = (type: string) => fc.record({ mediaType: or(type), digest: or(DIGEST), size: or(1) });
  const manifest = fc.record({ config: blob('application/octet-stream'), layers: fc.tuple(blob('a.tar')) });
  const config = fc.record({
    os: or('linux'),
    architecture: or('amd64'),
    config: or({}),
    rootfs: fc.record({ diff_ids: or([DIGEST]) }),
  });
  await fc.assert(
    fc.asyncProperty(manifest, config, async (one, other) => {
      const image = await orRefusal(() => parseManifest(JSON.stringify(one)));
      if (image !== null)
        expect(image).toMatchObject({ config: { digest: DIGEST }, layers: [{ digest: DIGEST }] });
      const settings = await orRefusal(() => parseImageConfig(JSON.stringify(other)));
      if (settings !== null) expect(settings.rootfs.diff_ids).toEqual([DIGEST]);
    }),
    SEEDED,
  );
});

test('a damaged invite is refused, or has a list of addresses', async () => {
  const valid = { cluster: 'c', invite: 'i', secret: 's', addrs: ['/ip4/192.0.2.1'], expiresAt: 1 };
  const mistyped = fc
    .oneof(fc.string(), fc.nat())
    .map((addrs) => formatInvite({ ...valid, addrs: addrs as never }));
  await fc.assert(
    fc.asyncProperty(fc.oneof(damaged(formatInvite(valid)).map(String), mistyped), async (text) => {
      expect((await orRefusal(() => parseInvite(text)))?.addrs ?? []).toBeInstanceOf(Array);
    }),
    SEEDED,
  );
});

test('a made-up signature of a package is refused', async () => {
  const fields = (...texts: string[]) =>
    texts.map((text) => `\0\0\0${String.fromCodePoint(text.length)}${text}`).join('');
  const key = fields('ssh-ed25519', 'k'.repeat(32));
  const body = `SSHSIG\0\0\0\x01${fields(key, 'kith', '', 'sha512', fields('ssh-ed25519', 's'.repeat(64)))}`;
  await fc.assert(
    fc.asyncProperty(damaged(body), async (sent) => {
      const signature = `-----BEGIN SSH SIGNATURE-----\n${sent.toString('base64')}\n-----END SSH SIGNATURE-----`;
      const check = mustBeSigned(`ssh-ed25519 ${btoa(key)}`, { sha256: '', signature }, () =>
        Promise.resolve(Buffer.alloc(64)),
      );
      await expect(check).rejects.toThrow('The signature of the package');
    }),
    SEEDED,
  );
});

test('rewriting a damaged PostgreSQL dump keeps its entries', () => {
  const int = (value: number) => `\0${String.fromCodePoint(value)}\0\0\0`;
  const texts = (...all: string[]) => all.map((text) => int(text.length) + text).join('');
  const head = `PGDMP\x01\x0c\0\x04\x08\x01${int(0).repeat(8)}${texts('db', '15', '15')}${int(1)}`;
  const entry = `${int(1)}${int(0)}${texts('1', '2', 'cats', 'TABLE')}${int(2)}${texts('CREATE', 'DROP', '', 'public', '', 'me', 'false')}`;
  const valid = `${head}${entry}\x01\x01${'\0'.repeat(12)}`;
  expect(parseArchive(Buffer.from(valid))).toMatchObject({ entries: [{ name: 'cats' }] });
  fc.assert(
    fc.property(damaged(valid), (sent) => {
      const dump = parseArchive(sent);
      if (dump?.isComplete !== true) return;
      const entries = dump.entries.map(({ name, type, create }) => ({ name, type, create }));
      expect(parseArchive(dump.edited((each) => each))).toMatchObject({ entries });
    }),
    SEEDED,
  );
});

test("a damaged certificate never proves another peer's identity", async () => {
  const identity = await identityFromSeed(new Uint8Array(32));
  const { raw } = new X509Certificate((await makeCertificate(identity)).cert);
  await fc.assert(
    fc.asyncProperty(damaged(raw), async (sent) => {
      // An error ends the handshake.
      const peer = await Promise.resolve(sent)
        .then((der) => peerOfCertificate(new X509Certificate(der)))
        .catch(() => null);
      expect([null, identity.self]).toContain(peer);
    }),
    SEEDED,
  );
});
