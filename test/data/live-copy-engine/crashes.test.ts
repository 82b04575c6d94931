import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import * as fs from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { openMirrorEngine } from '../../../agent/data/live-copy-engine/mirror-engine.ts';
import type { VolumeId } from '../../../src/ids.ts';
import { unpackAgent } from '../../cluster/old-agents.ts';
import { Hosts, removeTree, signal, treeOf, VOLUME } from './hosts.ts';
import { changeAtRandom, drawing } from './random-app.ts';

const HELD = 'b/.mirrors/held/data';
const JOURNAL = `${HELD}/batches/Infinity.journal.0`;
const PATIENT = { interval: 5, timeout: 60_000 };

async function start(volumes = [VOLUME]) {
  const hosts = await new Hosts(fs.mkdtempSync(join(tmpdir(), 'kith-mirror-'))).restart('a', 'b');
  onTestFinished(() => hosts.close());
  const sh = (script: string) => execFileSync('bash', ['-ec', script], { cwd: hosts.dir, encoding: 'utf8' });
  const folders = volumes.map((volume) => hosts.folder('a', volume));
  let [feed, images] = [hosts.feed('a', volumes), 0];
  /** The holder's disk as a kill would leave it now. */
  const image = () => {
    sh(`cp -a b image${(images += 1)}`);
    return `image${images}`;
  };
  return {
    hosts,
    sh,
    folders,
    image,
    round: () => feed.round({ signal }),
    trees: () => folders.map((folder) => treeOf(folder)),
    mirrored: () => Promise.all(volumes.map((volume) => hosts.mirrored('b', volume))),
    restartWriter: async () => void (feed = (await hosts.restart('a')).feed('a', volumes)),
    /** Kills the holder, and starts it from that disk. */
    crash: async (disk = image(), script = '') => {
      await hosts.b[Symbol.asyncDispose]();
      removeTree(join(hosts.dir, 'b'));
      sh(`cp -a ${disk} b; ${script}`);
      await hosts.restart('b');
    },
  };
}

async function engineOfFormat15(dir: string) {
  const root = await unpackAgent(15, join(dir, 'old'));
  const module = (await import(join(root, 'agent/mirror-engine/mirror-engine.ts'))) as {
    openMirrorEngine: typeof openMirrorEngine;
  };
  return module.openMirrorEngine;
}

test('a kill at any sync leaves two volumes at one instant', { timeout: 600_000 }, async () => {
  const volumes = [VOLUME, 'uploads' as VolumeId];
  const { hosts, sh, folders, image, round, trees, mirrored, crash } = await start(volumes);
  const draw = drawing('kills');
  await round();
  let allowed = [trees()];
  const kills: { disk: string; allowed: typeof allowed }[] = [];
  let last = '';
  const noteKill = () => {
    const state = sh('cd b/.mirrors; cat held.json held/*/{batches/*,index/*} 2>&1 | cksum') + allowed.length;
    if (state !== last) kills.push({ disk: image(), allowed });
    last = state;
  };
  await using handle = await open(import.meta.filename);
  const prototype = Object.getPrototypeOf(handle) as FileHandle;
  onTestFinished(() => void vi.restoreAllMocks());
  for (const name of ['sync', 'datasync'] as const) {
    const real = Reflect.get(prototype, name) as () => never;
    vi.spyOn(prototype, name).mockImplementation(function (this: FileHandle, ...values: unknown[]) {
      noteKill();
      return Reflect.apply(real, this, values) as never;
    });
  }
  // One volume, both, applying, and one again over the journal's old entries.
  for (const changed of [folders.slice(0, 1), folders, [], folders.slice(0, 1)]) {
    for (const folder of changed) {
      changeAtRandom(folder, draw, 5);
      sh(`echo ${kills.length} >> ${folder}/log`);
    }
    allowed = [...allowed, trees()];
    if (changed.length > 0) await round();
    else for (const volume of volumes) await hosts.mirrored('b', volume);
    allowed = [trees()];
    noteKill();
  }
  vi.restoreAllMocks();
  expect(kills.length).toBeGreaterThan(10);
  for (const kill of kills) {
    await crash(kill.disk);
    expect(kill.allowed).toContainEqual(await mirrored());
  }
  await round().catch(round);
  expect(await mirrored()).toEqual(trees());
});

test('rounds wait in the journal until the files are used, it is long, minutes have passed or the agent stops', async () => {
  const { hosts, sh, round } = await start();
  const write = async (text: string) => {
    sh(`echo -n ${text} > a/data/f`);
    await round();
  };
  const applied = () => sh(`cat ${HELD}/files/f`);
  await write('1');
  await write('2');
  expect(applied()).toBe('1');
  await hosts.mirrored();
  expect(applied()).toBe('2');
  sh('yes | head -c 5000001 > a/data/big');
  await write('3');
  expect(applied()).toBe('3');

  const timers = vi.spyOn(globalThis, 'setTimeout');
  onTestFinished(() => timers.mockRestore());
  await write('4');
  expect(applied()).toBe('3');
  timers.mock.calls.find(([, ms]) => ms === 300_000)![0]();
  await expect.poll(applied, PATIENT).toBe('4');
  await write('5');
  await hosts.restart('b');
  expect(applied()).toBe('5');
});

test.for([
  ['a damaged entry', `printf x | dd of=${JOURNAL} bs=1 seek=40 conv=notrunc status=none`],
  ['damaged changes', `printf x | dd of=${JOURNAL} bs=1 seek=300 conv=notrunc status=none`],
  ['no file', `rm ${JOURNAL}`],
  ['a file that does not open', `rm ${JOURNAL}; ln -s Infinity.journal.0 ${JOURNAL}`],
])('a copy whose journal has %s does not take over, and is repaired', async ([, script]) => {
  const { hosts, sh, image, round, trees, mirrored, crash } = await start();
  for (const text of [1, 2, 3, 4]) {
    sh(`echo ${text} >> a/data/f`);
    await round();
  }
  await crash(image(), script);
  await expect(hosts.b.take(VOLUME, join(hosts.dir, 'taken'))).rejects.toThrow(/damaged|not complete/);
  expect(hosts.b.held()).toMatchObject([{ instant: null }]);
  await round().catch(round);
  expect(await mirrored()).toEqual(trees());
});

test('damage in the last round of one volume does not set it back behind the other', async () => {
  const { hosts, sh, image, round, crash } = await start([VOLUME, 'uploads' as VolumeId]);
  await round();
  for (const volume of ['uploads', 'data', 'uploads']) {
    sh(`echo 1 >> a/${volume}/f`);
    await round();
  }
  await crash(image(), `printf x | dd of=${JOURNAL} bs=1 seek=300 conv=notrunc status=none`);
  await expect(hosts.b.take(VOLUME, join(hosts.dir, 'taken'))).rejects.toThrow(/damaged|not complete/);
});

test('a round that is being synced does not revive a copy that is given up meanwhile', async () => {
  const { hosts, sh, round, trees, mirrored } = await start();
  for (const text of [1, 2]) {
    sh(`echo ${text} >> a/data/f`);
    await round();
  }
  await using handle = await open(import.meta.filename);
  onTestFinished(() => void vi.restoreAllMocks());
  let reading: Promise<unknown> = Promise.resolve();
  vi.spyOn(Object.getPrototypeOf(handle) as FileHandle, 'datasync').mockImplementationOnce(async () => {
    sh(`printf x | dd of=${JOURNAL} bs=1 seek=300 conv=notrunc status=none`);
    reading = mirrored().catch(String);
    // The reader either finds the damage now, or waits for this round.
    await Promise.race([reading, delay(1000)]);
  });
  sh('echo 3 >> a/data/f');
  await round().catch(String);
  expect(await reading).toMatch('damaged');
  await expect(hosts.b.take(VOLUME, join(hosts.dir, 'taken'))).rejects.toThrow('not complete');
  await round().catch(round);
  expect(await mirrored()).toEqual(trees());
});

test('a copy that is given up while it is being read fails the reader', async () => {
  const { hosts, sh, round, trees, mirrored } = await start();
  sh('echo 1 > a/data/f');
  await round();
  const reading = hosts.b.holdStill(VOLUME, async () => {
    hosts.onWrite = (data) => {
      if (data.includes('two\n')) data.write('2', data.indexOf('two\n'));
      return true;
    };
    sh('echo two > a/data/f');
    await expect(round()).rejects.toThrow('damaged');
    hosts.onWrite = () => true;
    await round();
    return sh(`cat ${HELD}/files/f`);
  });
  await expect(reading).rejects.toThrow('while it was being read');
  expect(await mirrored()).toEqual(trees());
});

test('a first copy that a kill has left half applied does not count, and continues', async () => {
  const { hosts, sh, folders, round, trees, mirrored, crash } = await start();
  const outputLength = 6_000_001;
  for (const name of ['1', '2', '3', '4'])
    fs.writeFileSync(
      join(folders[0]!, name),
      hash('shake128', name, { outputEncoding: 'buffer', outputLength }),
    );
  let bytes = 0;
  hosts.onWrite = ({ length }) => (bytes += length) < 19_000_000;
  await expect(round()).rejects.toMatchObject({ code: 'unavailable' });
  hosts.onWrite = () => true;
  await hosts.restart('b');
  // As the next batch would have left it: a staged file, and one with more data than the index knows.
  await crash(
    undefined,
    `echo 1 > ${HELD}/stage/5; echo 1 >> ${HELD}/files/$(ls -rS ${HELD}/files | head -1)`,
  );
  const index = new DatabaseSync(join(hosts.dir, HELD, 'index/index.db'));
  index.exec("UPDATE facts SET value = 'applying' WHERE name = 'role'");
  index.close();
  await expect(hosts.b.take(VOLUME, join(hosts.dir, 'taken'))).rejects.toThrow('not complete');
  expect((await round()).sentBytes).toBeLessThan(9_000_000);
  expect(await mirrored()).toEqual(trees());
  expect(sh(`ls ${HELD}/stage ${HELD}/batches | grep -c '^[0-9I]' || true`)).toBe('0\n');
});

test('applies the batches that an older holder has left', { tags: ['zstd'] }, async () => {
  const { hosts, sh, image, round, trees, mirrored, crash, restartWriter } = await start();
  const older = await engineOfFormat15(hosts.dir);
  hosts.engines = { a: older, b: older };
  await hosts.restart('b');
  await restartWriter();
  await round();
  const disk = await hosts.b.holdStill(VOLUME, async () => {
    for (const name of ['f', 'g']) {
      sh(`echo 1 > a/data/${name}`);
      await round();
    }
    return image();
  });
  hosts.engines = {};
  await crash(
    disk,
    `test $(ls ${HELD}/batches | wc -l) = 2; echo 1 | tee ${HELD}/batches/{incoming,9.unconfirmed.0}`,
  );
  expect(await mirrored()).toEqual(trees());
  expect(sh(`ls ${HELD}/batches`)).toBe('');
  await restartWriter();
  sh('echo 2 >> a/data/f');
  await round().catch(round);
  await crash();
  expect(await mirrored()).toEqual(trees());
});

test('feeds an old holder, as at a site whose upgrade has halted', { tags: ['zstd'] }, async () => {
  const { hosts, sh, round, trees, mirrored, restartWriter } = await start();
  hosts.engines = { b: await engineOfFormat15(hosts.dir) };
  await hosts.restart('b');
  await restartWriter();
  sh('seq 2000 > a/data/f');
  await round().catch(round);
  expect(await mirrored()).toEqual(trees());
});
