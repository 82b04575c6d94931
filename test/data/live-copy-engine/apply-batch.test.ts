import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Inotify } from '../../../agent/data/lib/volume-files/inotify.ts';
import type { StoredBatch } from '../../../agent/data/live-copy-engine/files/batch-group.ts';
import { checked } from '../../../agent/data/live-copy-engine/files/changes.ts';
import { MirrorFiles } from '../../../agent/data/live-copy-engine/files/mirror-files.ts';
import { type Job, SourceFiles } from '../../../agent/data/live-copy-engine/files/source-files.ts';
import { removeTree, treeOf } from './hosts.ts';
import { changeAtRandom, drawing } from './random-app.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 25);
const STEPS = [
  'renameSync',
  'linkSync',
  'unlinkSync',
  'mkdirSync',
  'writeSync',
  'ftruncateSync',
  'chmodSync',
  'fsyncSync',
] as const;

/** Stops `work` before one of its changes to the disk, as a kill or a full disk would. */
function stopAfter(steps: number, work: () => void) {
  const stop = new Error('stopped');
  const real = Object.fromEntries(STEPS.map((name) => [name, fs[name]]));
  for (const name of STEPS) {
    Reflect.set(fs, name, (...values: unknown[]): unknown => {
      if (steps-- <= 0) throw stop;
      return Reflect.apply(real[name]!, fs, values);
    });
  }
  syncBuiltinESMExports();
  try {
    work();
    return false;
  } catch (error) {
    if (error !== stop) throw error;
    return true;
  } finally {
    Object.assign(fs, real);
    syncBuiltinESMExports();
  }
}

test.for(['watches', 'no watches left'])(
  'files may change between any steps of a scan, and applying several batches may stop at any step: %s',
  (name) => {
    const dir = fs.mkdtempSync(
      join(fs.existsSync('/dev/shm') && name !== 'watches' ? '/dev/shm' : tmpdir(), 'kith-mirror-'),
    );
    const [folder, journal, draw] = [join(dir, 'app'), join(dir, 'journal'), drawing(name)];
    for (const each of ['app', 'files', 'stage']) fs.mkdirSync(join(dir, each));
    if (name !== 'watches') vi.spyOn(Inotify.prototype, 'add').mockReturnValue(null);
    const source = new SourceFiles({ folder, index: join(dir, 'source'), taken: join(dir, 'none') });
    let mirror = new MirrorFiles(dir);
    onTestFinished(() => {
      vi.restoreAllMocks();
      source.close();
      mirror.close();
      removeTree(dir);
    });
    while (!mirror.check());
    let [batches, stops, longest] = [0, 0, 0];
    const stored: StoredBatch[] = [];
    fs.writeFileSync(journal, '');
    const deliver = (bytes: number) => {
      const offset = fs.statSync(journal).size;
      for (let at = 0; at < bytes; at = fs.statSync(journal).size - offset)
        fs.appendFileSync(journal, source.read(at));
      const token = `${(batches += 1)}`;
      source.commit(token);
      stored.push({ token, offset, bytes });
    };
    const apply = () => {
      const applySome = () => {
        const count = mirror.apply(journal, stored);
        stored.splice(0, count);
        longest = Math.max(longest, count);
      };
      for (let limit = 30; stored.length > 0; limit *= 2) {
        if (!stopAfter(draw(limit), applySome)) continue;
        stops += 1;
        mirror.close();
        mirror = new MirrorFiles(dir);
        // Another round may arrive before the next attempt.
        if (draw(4) === 0) return false;
      }
      return true;
    };
    for (let round = 0; round < ROUNDS; round += 1) {
      changeAtRandom(folder, draw, 10);
      for (let passes = draw(3); passes > 0; passes -= 1) {
        for (
          let job: Job | null = { tag: 'pass', mapped: new Set(), isStill: false }, step = 0;
          ;
          job = null
        ) {
          const { state, bytes } = source.work(job, step++ < 30 ? 0 : Infinity, false);
          if (state !== 'working') break;
          if (draw(3) === 0) changeAtRandom(folder, draw, 2);
          if (draw(40) === 0) deliver(bytes);
        }
      }
      expect(source.work({ tag: 'pass', mapped: new Set(), isStill: true }, Infinity, true).state).toBe(
        'settled',
      );
      deliver(source.work({ tag: 'forget' }, Infinity, true).bytes);
      if (draw(2) === 0 || !apply()) continue;
      expect(treeOf(join(dir, 'files'))).toEqual(treeOf(folder));
      expect(fs.readdirSync(join(dir, 'stage'))).toEqual([]);
    }
    while (!apply());
    expect(treeOf(join(dir, 'files'))).toEqual(treeOf(folder));
    expect(stops).toBeGreaterThan(0);
    expect(longest).toBeGreaterThan(1);
  },
);

test.for(['..', '.', '', 'a/b', 'a\u012fb'])('rejects the name "%s"', (name) => {
  expect(() => checked({ tag: 'link', id: 2, parent: 1, name })).toThrow('invalid name');
});
