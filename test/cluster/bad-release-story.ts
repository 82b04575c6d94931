/* A team ships five kinds of bad release under constant requests, and loses a host after each. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { must } from '../../scripts/lib/kith.ts';
import type { ReleaseResource } from '../../src/api/deploys/release.ts';
import { formationMet } from './apps.ts';
import type { Cluster } from './cluster.ts';
import type { Peer } from './peer.ts';
import { Repo } from './repo.ts';

const LONG = { timeout: 400_000 };
const PATIENT = { timeout: 200_000, interval: 500 };
/** The file `flaw` says what is wrong, unless the config var FLAW overrides it. */
const SHOP = {
  Procfile: ['web', 'worker', 'release'].map((type) => `${type}: python3 shop.py ${type}\n`).join(''),
  flaw: 'none',
  'shop.py': `import os, signal, sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

role, flaw = sys.argv[1], os.environ.get('FLAW') or open('flaw').read()
signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
signal.signal(signal.SIGALRM, lambda *_: os._exit(1))
if flaw == role:
    sys.exit('the ' + role + ' is broken')

class Page(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(500 if flaw == 'errors' else 200)
        self.send_header('content-length', str(len(flaw)))
        self.end_headers()
        self.wfile.write(flaw.encode())

    def log_message(self, *_):
        pass

if role == 'worker':
    signal.pause()
if role == 'web':
    server = ThreadingHTTPServer(('0.0.0.0', int(os.environ['PORT'])), Page)
    signal.alarm(3 if flaw == 'late' else 0)
    server.serve_forever()
`,
};

/** Sends one request after another while `work` runs, so at most one is in flight. @returns the failures */
async function visitDuring(entry: Peer, work: () => Promise<unknown>): Promise<readonly string[]> {
  const failures: string[] = [];
  const over = new AbortController();
  const visit = async (): Promise<void> => {
    while (!over.signal.aborted) {
      const { status, body } = await entry.request('shop');
      if (status !== 200) failures.push(`${status} ${body.slice(0, 100)}`);
      await sleep(50);
    }
  };
  await Promise.all([visit(), work().finally(() => over.abort())]);
  return failures;
}

async function newestAt(peer: Peer): Promise<ReleaseResource> {
  return (await peer.call<ReleaseResource[]>('/apps/shop/releases')).toSorted(
    (a, b) => b.version - a.version,
  )[0]!;
}

export function testBadReleases(cluster: Cluster, cutPower: (peer: Peer) => unknown): void {
  const ash = cluster.peer('ash');
  let repo: Repo;
  let good: ReleaseResource;
  const runsGood = (at: Peer, without?: Peer) =>
    formationMet(at, 'shop', 2, (dynos) =>
      dynos.every(({ release, peer }) => release.id === good.id && peer.id !== without?.id),
    );

  test('a good release becomes live', LONG, async () => {
    repo = await Repo.create(join(cluster.dir, 'shop'), SHOP);
    await ash.kith(['apps:create', 'shop', '--no-remote', '--buildpack', 'procfile']);
    must(await repo.push(ash, 'shop'));
    await ash.kith(['ps:scale', 'worker=1', '-a', 'shop']);
    await expect.poll(async () => (good = await newestAt(ash)).outcome?.state, PATIENT).toBe('live');
    await runsGood(ash);
  });

  test.for([
    ['a migration that fails', 'release', 'release_command'],
    ['a web dyno that cannot start', 'web', 'crash'],
    ['a web dyno that dies after it listens', 'late', 'crash'],
    ['a worker that crashes', 'worker', 'crash'],
    ['a front page with errors', 'errors', 'errors'],
  ] as const)('the app outlasts %s, and then the loss of its host', LONG, async ([, flaw, cause]) => {
    await repo.commit({ flaw });
    const inPush = await visitDuring(ash, async () => {
      expect((await repo.push(ash, 'shop')).stderr).toContain('[remote rejected]');
      await runsGood(ash);
    });
    // The crashing dyno gets visitors once on each host that tries it.
    expect(inPush.length, inPush.join()).toBeLessThanOrEqual(flaw === 'late' ? cluster.peers.length : 0);
    expect(await newestAt(ash)).toMatchObject({
      outcome: { state: 'failed', cause },
      fallback: { id: good.id, state: 'kept' },
    });

    const dyno = (await runsGood(ash)).find(({ type }) => type === (flaw === 'worker' ? 'worker' : 'web'));
    const lost = cluster.peers.find(({ id }) => id === dyno?.peer.id);
    const entry = cluster.peers.find((each) => each !== lost);
    assert(lost !== undefined && entry !== undefined);
    const inOutage = await visitDuring(entry, async () => {
      await cutPower(lost);
      await runsGood(entry, lost);
      await lost.start();
      await cluster.allAlive();
      await runsGood(lost);
    });
    expect(inOutage.length, inOutage.join()).toBeLessThanOrEqual(1);
    for (const peer of cluster.peers)
      expect(await peer.request('shop')).toEqual({ status: 200, body: 'none' });
  });

  test('a Procfile that misspells web is refused', LONG, async () => {
    await repo.commit({ Procfile: SHOP.Procfile.replace('web:', 'wbe:') });
    expect((await repo.push(ash, 'shop')).stderr).toMatch(
      /declares no web process[^]*ps:scale web=0[^]*remote rejected/,
    );
    await runsGood(ash);
  });

  test('a config var that mends the failed code makes it live', LONG, async () => {
    const { slug } = await newestAt(ash);
    const failures = await visitDuring(ash, async () => {
      await ash.kith(['config:set', 'FLAW=mended', '-a', 'shop']);
      await expect
        .poll(() => newestAt(ash), PATIENT)
        .toMatchObject({ slug, current: true, outcome: { state: 'live' } });
    });
    expect([failures, await ash.request('shop')]).toEqual([[], { status: 200, body: 'mended' }]);
  });
}
