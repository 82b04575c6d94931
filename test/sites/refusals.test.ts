import { duplexPair } from 'node:stream';
import { expect, test } from 'vitest';
import { BackupSite } from '../../agent/data/backups/sites/backup-site.ts';
import { exchange, FILE_SERVICE, type FileRequest } from '../../agent/data/backups/sites/file-service.ts';
import { AgentSiteFiles } from '../../agent/sites/files/site-files.ts';
import { AgentSiteLinks } from '../../agent/sites/link/site-links.ts';
import { receiveLogs } from '../../agent/sites/logs/receive-logs.ts';
import type { LinkService } from '../../src/interfaces/site-links.ts';
import { mustFindLink } from '../../src/ledger/sites/links.ts';
import { entrancesOf, forwardedNames } from '../../src/sites/entrance/plan-entrance.ts';
import { fileService } from '../../src/sites/files/file-service.ts';
import { logsService } from '../../src/sites/logs/log-service.ts';
import { testChores } from '../helpers/chores.ts';
import { MemoryNetwork } from '../helpers/memory-mesh.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { addLogDrain, blobId, cluster, type TestPeer } from '../ledger/builders.ts';
import { setUpChain, siteId, TILL } from './chain.ts';

const { signal } = new AbortController();

function setUp() {
  const [peer] = cluster(1) as [TestPeer];
  setUpChain(peer, 2);
  const localPeer = { self: peer.id, view: () => peer.view, open: () => '' };
  const siteLinks = new AgentSiteLinks(localPeer);
  const ask = async (n: number, { answeredBy, name }: LinkService<unknown, unknown>, request: object) =>
    siteLinks.services
      .get(`${answeredBy} ${name}`)
      ?.answer(request as never, mustFindLink(peer.view, siteId(n)), signal);
  return { peer, parts: { localPeer, siteLinks, view: localPeer.view }, ask };
}

test("a site gets no file that only another site's order names", async () => {
  const { parts, ask } = setUp();
  new AgentSiteFiles(parts as never).namedBy(({ id }) => [
    { blob: blobId(id), sum: blobId(id), contentBytes: 1, isPacked: false },
  ]);
  await expect(ask(0, fileService, { sum: blobId(siteId(1)) })).rejects.toMatchObject({ code: 'forbidden' });
});

test('a site writes only to the logs that the office asked it for', async () => {
  const { peer, parts, ask } = setUp();
  receiveLogs(parts as never);
  await expect(ask(0, logsService, { app: TILL })).rejects.toMatchObject({ code: 'forbidden' });
  peer.run(addLogDrain(1, 'logs.example.com'));
  expect(await ask(0, logsService, { app: TILL })).toMatchObject({ reply: {} });
  peer.run({ type: 'rollout.plan', subject: TILL, change: { to: [siteId(0)] } });
  await expect(ask(1, logsService, { app: TILL })).rejects.toMatchObject({ code: 'forbidden' });
  await expect(ask(0, logsService, { app: 'other' })).rejects.toMatchObject({ code: 'forbidden' });
});

test("a second office of the same name cannot change the first one's backups", async () => {
  await using dir = await tempDir();
  const { peer, parts, ask } = setUp();
  for (const n of [2, 3])
    peer.run({
      type: 'site.set',
      site: siteId(n),
      fields: { terms: { name: 'mum', purpose: 'backups', side: 'site', dialler: 'site' } },
    });
  new BackupSite({
    ...parts,
    dir,
    closing: signal,
    mesh: new MemoryNetwork().add(peer.id),
    config: { backupDir: null, backupQuotaMiB: null },
    chores: testChores(),
  } as never).serve();
  const [path, upload] = ['kith-a.age', 'a'.repeat(32)];
  const changes: FileRequest[] = [
    { do: 'prepare' },
    { do: 'write', path, upload, offset: 0, bytes: 0, isLast: true },
    { do: 'remove', path },
    { do: 'discard', upload },
    { do: 'undelete' },
  ];
  for (const asked of changes) {
    const [near, far] = duplexPair();
    void (await ask(3, FILE_SERVICE, asked))?.stream?.(far.on('error', () => {}));
    await expect(exchange(near, asked, Buffer.alloc(0))).rejects.toThrow('Another cluster');
  }
});

test('only an entrance that has joined passes visitors on, and it learns no private name', () => {
  const { peer } = setUp();
  const terms = { name: 'vps', purpose: 'entrance', side: 'office', dialler: 'office' } as const;
  peer.run({ type: 'site.set', site: siteId(0), fields: { pin: peer.id } });
  peer.run({ type: 'site.set', site: siteId(2), fields: { terms } });
  expect(entrancesOf(peer.view, 'office')).toEqual([]);
  peer.run({ type: 'site.set', site: siteId(2), fields: { pin: peer.id } });
  expect([entrancesOf(peer.view, 'office').length, entrancesOf(peer.view, 'site').length]).toEqual([1, 0]);
  const domains = new Map([
    ['nas.lan', TILL],
    ['example.com', TILL],
  ]);
  expect(forwardedNames({ ...peer.view, domains }).filter((name) => domains.has(name))).toEqual([
    'example.com',
  ]);
});
