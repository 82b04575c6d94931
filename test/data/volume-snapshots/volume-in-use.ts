import { execFileSync, spawn } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { readInUse } from '../../../agent/data/volume-snapshots/read-in-use.ts';
import { DynoFreezer } from '../../../agent/dynos/runtimes/freezing/dyno-freezer.ts';
import { readMapped } from '../../../agent/dynos/runtimes/freezing/mapped-files.ts';
import { SignalPause } from '../../../agent/dynos/runtimes/freezing/signal-pause.ts';
import { removeTree } from '../../../agent/lib/files/remove-tree.ts';
import type { StillReading, StillTree } from '../../../src/interfaces/still-trees.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

export const AGE = 'touch -d 2020-01-01';
export const LIST = `find . -printf '%p %y %m %U %T@ %l\\n' | sort; find . -type f -size -9999k -exec cksum {} + | sort`;

export const sh = (cwd: string, script: string) =>
  execFileSync('bash', ['-ec', script], { cwd, encoding: 'latin1', stdio: ['ignore', 'pipe', 'pipe'] });

export async function volumeWith(script: string, parent?: string) {
  const { path } = await tempDir('kith-', parent);
  onTestFinished(() => removeTree(path));
  const [source, dir] = [join(path, 'volume'), join(path, 'still')];
  mkdirSync(source);
  // A file whose ctime is from this instant counts as busy.
  sh(source, `${script}\nsleep 0.11`);
  const dynos = new DynoFreezer();
  const beforeFreeze: string[] = [];
  const freezer = {
    opened: dynos.opened.bind(dynos),
    mapped: dynos.mapped.bind(dynos),
    freeze(folders: readonly string[], limitMs: number) {
      for (const change of beforeFreeze.splice(0)) sh(source, change);
      return dynos.freeze(folders, limitMs);
    },
  };
  const attempts: StillTree[] = [];
  const readAll = <T>(work: (tree: StillTree) => T | Promise<T>, more: Partial<StillReading<T>> = {}) =>
    readInUse<T>(
      { source, dir, lastPath: join(path, 'last'), isDatabase: false, freezer, mustBeCurrent: () => {} },
      {
        work: async (tree) => {
          attempts.push(tree);
          return await work(tree);
        },
        since: () => null,
        signal: new AbortController().signal,
        ...more,
      },
    );
  const read = async <T>(...args: Parameters<typeof readAll<T>>) => (await readAll(...args)).result;
  const run = (file: string, ...args: string[]) => {
    const child = spawn(file, args, { cwd: source });
    const pids = [child.pid ?? NaN];
    onTestFinished(() => void child.kill('SIGKILL'));
    dynos.add('dyno', [source], async () => ({
      pausable: new SignalPause(() => pids),
      mapped: async () => readMapped(pids) ?? [],
    }));
    return child;
  };
  return { path, source, dir, beforeFreeze, attempts, read, readAll, run, dynos };
}
