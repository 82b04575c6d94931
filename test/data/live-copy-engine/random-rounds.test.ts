import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { VolumeId } from '../../../src/ids.ts';
import { Hosts, removeTree, signal, treeOf } from './hosts.ts';
import { changeAtRandom, drawing } from './random-app.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 48);

test(
  'two volumes always show one instant, through cut links, restarts and lost indexes',
  { timeout: 300_000 },
  async () => {
    const hosts = await new Hosts(mkdtempSync(join(tmpdir(), 'kith-mirror-'))).restart('a', 'b');
    onTestFinished(() => hosts.close());
    const draw = drawing('rounds');
    const volumes = ['uploads', 'data'] as VolumeId[];
    const folders = volumes.map((volume) => hosts.folder('a', volume));
    const change = (count: number) => folders.forEach((folder) => changeAtRandom(folder, draw, count));
    let feed = hosts.feed('a', volumes);
    await feed.round({ signal });
    let stored = folders.map((folder) => treeOf(folder));
    let frozen = stored;
    hosts.onFreeze = () => {
      change(4);
      frozen = folders.map((folder) => treeOf(folder));
    };
    hosts.onThaw = () => {
      change(2);
      return true;
    };
    for (let round = 1; round <= ROUNDS; round += 1) {
      change(10);
      frozen = folders.map((folder) => treeOf(folder));
      let writes = round % 2 === 0 ? Infinity : draw(16);
      hosts.onWrite = () => writes-- > 0;
      const failure: unknown = await feed.round({ signal }).then(
        () => null,
        (error: unknown) => error,
      );
      if (writes >= 0) expect(failure).toBeNull();
      await expect
        .poll(() => failure === null || hosts.b.held().every(({ isFed }) => !isFed), {
          interval: 5,
          timeout: 30_000,
        })
        .toBe(true);
      if (round % 4 === 0) {
        // The app has changed files since the instant, and none of that may pass for damage.
        const verifier = hosts.a.verifierOf('m')!;
        const verifiedAt = await verifier.start();
        await verifier.step();
        expect(verifier.fact).toMatchObject({ verifiedAt, mended: [], damaged: [] });
      }
      if (round % 13 === 0) await hosts.restart('b');
      if (round % 11 === 0) {
        await hosts.restart('a');
        if (round % 22 === 0) removeTree(join(hosts.dir, 'a/.mirrors'));
        feed = hosts.feed('a', volumes);
      }
      const found = await Promise.all(volumes.map((volume) => hosts.mirrored('b', volume)));
      if (failure === null) expect(found).toEqual(frozen);
      else expect([stored, frozen]).toContainEqual(found);
      stored = found;
    }
  },
);
