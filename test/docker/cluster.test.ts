// @module-tag docker
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { connectEngine } from '../../agent/lib/docker/engine.ts';
import { inEngine, removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { must } from '../../scripts/lib/kith.ts';
import type { DynoResource } from '../../src/api/dynos/dyno.ts';
import { answers, formationMet, keepAsking, spreadOut } from '../cluster/apps.ts';
import { useCluster, WAIT_MS } from '../cluster/cluster.ts';
import type { Peer } from '../cluster/peer.ts';
import { Repo } from '../cluster/repo.ts';
import { eventually } from '../helpers/eventually.ts';
import { startRegistry, webImage } from '../helpers/images.ts';
import { keepsDynoData, keepsDynoDataThroughPowerCut } from '../cluster/kept-data-story.ts';
import {
  mountsOverDynoFiles,
  keepsOversizedDatabase,
  trashesDynoData,
  trashesDynoDataAfterPowerCut,
} from '../cluster/trashed-data-story.ts';

const TEST_MS = 400_000;
/** Turning 100 MB of Node.js into an image layer is slow on a busy disk. */
const IMAGE_MS = 120_000;
const APP = 'boxed';
const DYNOS = 4;
const cluster = useCluster(3, { KITH_RUNTIME: 'docker' });
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');
const cedar = cluster.peer('cedar');

/** This app's buildpack puts Node.js in a separate layer. */
const FILES = {
  Procfile: 'web: node web.js\nworker: node worker.js\n',
  'package.json': JSON.stringify({ name: APP, version: '1.0.0', private: true, engines: { node: '24.x' } }),
  'web.js': `const server = require('http').createServer((request, response) => {
  response.end(['one', process.env.DYNO, process.env.GREETING || '-'].join(' '));
});
process.on('SIGTERM', () => process.exit(0));
server.listen(process.env.PORT);
`,
  'worker.js': `let line = 0;
const run = require('crypto').randomUUID();
require('fs').writeFileSync('mark', 'of ' + process.env.DYNO);
process.on('SIGTERM', () => process.exit(0));
setInterval(() => console.log('run ' + run + ' line ' + (line += 1)), 200);
`,
};

// Must run before the cluster's directory is removed, because its path identifies the objects in the Engine.
afterAll(async () => {
  cluster.killAll();
  const engine = await connectEngine();
  const nothing = { containers: [], images: [], halfMade: [] };
  // Retry, because the Engine still completes requests that an agent sent just before it was killed.
  await eventually(
    async () => {
      for (const { dir } of cluster.peers) await removeFromEngine(dir);
      for (const { dir } of cluster.peers) expect(await inEngine(engine, dir)).toEqual(nothing);
      return true;
    },
    { withinMs: WAIT_MS, everyMs: 1_000 },
  );
}, TEST_MS);

function peerOf(dynos: readonly DynoResource[], name: string): Peer {
  const id = dynos.find((dyno) => dyno.name === name)?.peer.id;
  const found = cluster.peers.find((peer) => peer.id === id);
  if (found === undefined) throw new Error(`"${name}" is not running on any peer`);
  return found;
}

/** The line numbers logged by the latest worker, read through `peer`. */
async function workerLines(peer: Peer): Promise<readonly number[]> {
  const text = await peer.kith(['logs', '-n', '1500', '--dyno', 'worker.1', '--source', 'app', '-a', APP]);
  const lines = [...text.matchAll(/ run (\S+) line (\d+)$/gm)];
  return lines.filter(([, run]) => run === lines.at(-1)?.[1]).map(([, , number]) => Number(number));
}

test("a container's databases are named, and one command keeps their rows", { timeout: TEST_MS }, () =>
  keepsDynoData(cluster.dir, ash, birch),
);

test("an ended container's rows come back from the trash", { timeout: TEST_MS }, () =>
  trashesDynoData(cluster.dir, [ash, birch, cedar]),
);

test('a database above 1 GB outlasts its container', { timeout: TEST_MS }, () =>
  keepsOversizedDatabase(cluster.dir, [ash, birch, cedar]),
);

test("a mount takes a container's files, or leaves them in the trash", { timeout: TEST_MS }, () =>
  mountsOverDynoFiles(cluster.dir, [ash, birch, cedar]),
);

test("a container's rows reach the trash after a power cut", { timeout: TEST_MS }, () =>
  trashesDynoDataAfterPowerCut(cluster.dir, [ash, birch, cedar], (peer) => peer.killWithContainers()),
);

test("a power cut loses no row while one command keeps a container's data", { timeout: TEST_MS }, () =>
  keepsDynoDataThroughPowerCut(cluster.dir, [ash, birch, cedar], (peer) => peer.killWithContainers()),
);

test.for(['drain', 'power-cut'] as const)(
  "a pulled image's VOLUME gets one volume, with the old dyno's files, after a %s",
  { timeout: TEST_MS },
  async (app) => {
    await using registry = await startRegistry();
    await registry.allow(ash);
    const kith = (...words: string[]) => ash.kith([...words, '-a', app]);
    const image = webImage('hello');
    await ash.kith(['apps:create', app, '--no-remote']);
    await kith('ps:set', 'web', 'stop_signal=KILL');
    // Two dynos get no volume, so the one that remains runs without, as after an upgrade.
    await kith('config:set', 'KITH_DISPOSABLE=/www');
    await kith(
      'deploy',
      await registry.push(app, { ...image, config: { ...image.config, Volumes: { '/www': {} } } }),
    );
    await kith('ps:scale', 'web=2');
    await kith('config:unset', 'KITH_DISPOSABLE');
    await kith('ps:wait');
    await kith('ps:scale', 'web=1');
    const [dyno] = await formationMet(ash, app, 1);
    const host = cluster.peers.find(({ id }) => id === dyno?.peer.id) ?? ash;
    await ash.kith(['ps:exec', '-a', app, '--', 'echo milk >/www/list']);
    expect(await ash.call(`/kith/apps/${app}/volumes`)).toEqual([]);
    const other = host === ash ? birch : ash;
    if (app === 'drain') {
      const refusal = async (...words: string[]) => (await ash.tryKith([...words, '-a', app])).stderr;
      const next = `kith ps:restart web -a ${app}`;
      await kith('volumes:create', 'far', '--peer', other.name);
      await eventually(
        async () =>
          JSON.stringify(await ash.call('/kith/data')).includes('moves into a volume when web.1 restarts'),
        { withinMs: WAIT_MS },
      );
      expect(await refusal('ps:pin', 'web', other.name)).toContain(next);
      expect(await refusal('volumes:share', 'far', 'web:/far')).toContain(next);
      expect(await refusal('volumes:mount', 'far', 'web:/far')).toContain(next);
      await kith('volumes:destroy', 'far', '--confirm', 'far');
      await host.tryKith(['peers:drain', host.name, '--timeout', '60s']);
    } else {
      await host.killWithContainers();
      const logs = () => other.kith(['logs', '-a', app]);
      await expect.poll(logs, { timeout: WAIT_MS, interval: 2_000 }).toContain('which does not answer');
      await host.start();
    }
    const volumes = () => ash.call(`/kith/apps/${app}/volumes`);
    await expect
      .poll(volumes, { timeout: WAIT_MS })
      .toMatchObject([{ name: 'at-www', mount: { path: '/www' } }]);
    if (app === 'drain') await host.kith(['peers:drain', host.name, '--off']);
    await formationMet(ash, app, 1);
    await answers(ash, app, /milk/, '/list');
    await ash.kith(['apps:destroy', app, '--confirm', app]);
  },
);

test.for([
  { app: 'with-shell', lines: ['RUN ["/bin/busybox", "--install", "-s", "/bin"]'] },
  { app: 'without-shell', lines: [] },
])("an image's database and VOLUME are kept: $app", { timeout: TEST_MS }, async ({ app, lines }) => {
  const repo = await Repo.create(join(cluster.dir, app), { busybox: '' });
  copyFileSync('/bin/busybox', join(repo.dir, 'busybox'));
  const dockerfile = (srv: string): string =>
    [
      'FROM scratch',
      'COPY busybox code /bin/',
      ...lines,
      srv,
      'COPY --chown=1000 code /srv2/',
      'COPY --chown=1000 code /srv2/inner/',
      'VOLUME /srv2 /srv2/inner',
      'USER 1000',
      'CMD ["/bin/busybox", "sh", "/bin/code"]',
    ].join('\n');
  await repo.commit({
    Dockerfile: dockerfile('COPY --chown=1000 code /srv/'),
    code: `[ -s /srv/a.db ] || printf 'SQLite format 3\\0' >/srv/a.db
echo start >>/srv/a.db
echo start >>/srv2/log
echo start >>/srv2/inner/log
exec /bin/busybox httpd -f -p $PORT -h /`,
  });
  await ash.kith(['apps:create', app, '--no-remote']);
  const { stderr } = await repo.push(ash, app);
  expect(stderr).toContain('the SQLite database "/srv/a.db", and the image\'s VOLUME "/srv2"');
  await birch.kith(['volumes:create', 'data', '--from', 'web.1', '-a', app]);
  for (const path of ['/srv/a.db', '/srv2/log', '/srv2/inner/log'])
    await answers(ash, app, /start\nstart\n$/, path);
  expect(await ash.call(`/kith/apps/${app}/unkept-data`)).toEqual([]);
  // The database's old path now leads into its volume, where a link would replace it.
  await repo.commit({
    Dockerfile: dockerfile('RUN ["/bin/busybox", "ln", "-s", "/.volumes/data-3", "/srv"]'),
  });
  await repo.push(ash, app);
  await answers(ash, app, /(start\n){3}$/, '/srv/a.db');
  await ash.kith(['apps:destroy', app, '--confirm', app]);
});

test(
  'a pushed app with a layer runs in containers on all peers and responds through each',
  { timeout: TEST_MS },
  async () => {
    for (const peer of cluster.peers) expect(peer.agent.ready.runtime).toBe('docker');
    const repo = await Repo.create(join(cluster.dir, 'source'), FILES);
    await ash.kith(['apps:create', APP, '--no-remote']);
    must(await repo.push(ash, APP));
    // The three peers share one Engine. Wait for the first, so that the image is built only once.
    await formationMet(birch, APP, 1, () => true, IMAGE_MS);
    await birch.kith(['ps:scale', 'web=3', 'worker=1', '-a', APP]);
    await formationMet(cedar, APP, DYNOS, () => true, IMAGE_MS);
    const webs = await spreadOut(birch, APP, { web: 3 }, 3);
    expect(new Set(webs.map(({ peer }) => peer.id)).size).toBe(3);
    for (const peer of cluster.peers) await answers(peer, APP, /^one web\.[123] -$/);
  },
);

test(
  'a one-off dyno receives input and returns its exit status through any peer',
  { timeout: TEST_MS },
  async () => {
    for (const [index, peer] of cluster.peers.entries()) {
      const script = `cat; echo " in \${DYNO%.*}, node $(node -p process.version)"; exit ${index + 3}`;
      const ran = await peer.tryKith(['run', '-a', APP, '--', 'bash', '-c', script], { input: 'input' });
      expect(ran.stdout).toMatch(/^input in run, node v24\./m);
      expect(ran.status).toBe(index + 3);
    }
  },
);

test('runs commands in a dyno and copies its files through any peer', { timeout: TEST_MS }, async () => {
  for (const peer of cluster.peers) {
    const ran = await peer.tryKith([
      'ps:exec',
      '-a',
      APP,
      '-d',
      'worker.1',
      '--',
      'bash',
      '-c',
      'cat mark; exit 5',
    ]);
    expect(ran.stdout).toContain('of worker.1');
    expect(ran.status).toBe(5);
    const copy = join(cluster.dir, `mark-${peer.name}`);
    await peer.kith(['ps:copy', 'mark', '-a', APP, '-d', 'worker.1', '-o', copy]);
    expect(readFileSync(copy, 'utf8')).toBe('of worker.1');
  }
});

test('config vars change without a failed request', { timeout: TEST_MS }, async () => {
  const asking = cluster.peers.map((peer) => keepAsking(peer, APP));
  await cedar.kith(['config:set', 'GREETING=hi', '-a', APP]);
  for (const peer of cluster.peers) {
    const isNew = async (): Promise<boolean> => (await peer.request(APP)).body.endsWith(' hi');
    for (let turn = 0; turn < 3; turn += 1) await eventually(isNew, { withinMs: WAIT_MS, everyMs: 200 });
  }
  await formationMet(birch, APP, DYNOS);
  for (const each of asking) expect(await each.stop()).toEqual([]);
});

test(
  'a killed agent adopts its dynos on restart, without failed requests or lost log lines',
  { timeout: TEST_MS },
  async () => {
    const before = await formationMet(ash, APP, DYNOS);
    const struck = peerOf(before, 'worker.1');
    const owned = before.filter(({ peer }) => peer.id === struck.id).map(({ id }) => id);
    const asking = cluster.peers.map((peer) => keepAsking(peer, APP));
    struck.agent.signalAgent('SIGKILL');
    await struck.agent.exited();
    expect((await struck.request(APP)).status).toBe(200);
    await struck.start();
    const after = await formationMet(struck, APP, DYNOS);
    expect(after.map(({ id }) => id)).toEqual(expect.arrayContaining(owned));
    const last = (await workerLines(struck)).at(-1) ?? 0;
    const numbers = await eventually(
      async () => {
        const found = await workerLines(struck);
        return (found.at(-1) ?? 0) > last ? found : null;
      },
      { withinMs: WAIT_MS },
    );
    // Lines logged just before the agent died may be reported twice.
    const once = [...new Set(numbers)];
    expect(once).toEqual(once.map((_, index) => index + 1));
    for (const each of asking) expect(await each.stop()).toEqual([]);
  },
);

test(
  'when a host dies with its containers, other peers restore the formation and serve requests',
  { timeout: TEST_MS },
  async () => {
    const struck = peerOf(await formationMet(ash, APP, DYNOS), 'worker.1');
    const others = cluster.peers.filter((peer) => peer !== struck);
    const asking = others.map((peer) => keepAsking(peer, APP));
    await struck.killWithContainers();
    const isElsewhere = (dynos: readonly DynoResource[]): boolean =>
      dynos.every(({ peer }) => peer.id !== struck.id);
    for (const peer of others) await formationMet(peer, APP, DYNOS, isElsewhere);
    for (const each of asking) expect(await each.stop()).toEqual([]);
  },
);
