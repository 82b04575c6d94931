import { readlinkSync } from 'node:fs';
import { dirname } from 'node:path';
import { text } from 'node:stream/consumers';
import { Child } from '../../../../outside/run.ts';
import { PlatformError } from '../../../../src/errors.ts';
import {
  dynoProcesses,
  familyOf,
  listProcesses,
  type ProcessEntry,
} from '../../../lib/processes/process-tree.ts';
import type { CgroupFiles, DynoRecord } from '../keeper/protocol.ts';
import type { DynoFiles } from '../process/dyno-files.ts';
import { CgroupPause } from './cgroup-pause.ts';
import { pidsIn, readKernelFile } from './kernel-file.ts';
import { readMapped } from './mapped-files.ts';
import { readOpened } from './opened-files.ts';
import type { VolumeWriter } from './pausable.ts';
import { SignalPause } from './signal-pause.ts';

const FIND_MS_MAX = 60_000;
/** Too short for a pid to be reused. */
const STRANGERS_MS = 1_000;

/** Needs nothing from the keeper, which may be of an older version. */
export function processWriter(record: DynoRecord, cgroup: CgroupFiles | null): VolumeWriter {
  const [dir] = cgroup?.procs.map((path) => dirname(path)) ?? [];
  const pids = dir === undefined ? searcherOf(record) : (): number[] => pidsIn(dir);
  return {
    pausable: (dir === undefined ? null : CgroupPause.find(dir)) ?? new SignalPause(pids),
    // A process that has exited refuses too. `mapped` reports those that forbid inspection.
    opened: async () =>
      (await Promise.all(pids().map((pid) => readOpened([pid])))).flatMap((each) => each ?? []),
    async mapped() {
      const mapped = readMapped(pids().filter((pid) => argvOf(pid)[0] !== 'bwrap'));
      if (mapped !== null) return mapped;
      throw new PlatformError(
        'unavailable',
        'Cannot see which files a dyno writes: one of its processes forbids inspection',
        {
          hint: 'Install bubblewrap on this host, or run its dynos with Docker',
        },
      );
    },
  };
}

/** The volumes of an adopted dyno, from bubblewrap's arguments or the links in its home. May name other paths too. */
export async function foldersOf({ pid, containment }: DynoRecord, files: DynoFiles): Promise<string[]> {
  if (containment.tag === 'namespace') {
    const argv = argvOf(pid);
    return argv.filter((word, at) => argv[at - 1] === '--bind' && dirname(word) !== files.dir);
  }
  const args = [files.app, '-lname', '/*', '-xtype', 'd', '-printf', '%l\\0'];
  // `find` also fails if a file vanishes, but lists the others.
  const links = await text(new Child('find', args, { withinMs: FIND_MS_MAX }).stdout);
  return links.split('\0').filter((link) => link !== '');
}

/** A freeze searches several times. Only the first search, before the pause, reads every process of the host. */
function searcherOf(record: DynoRecord): () => number[] {
  const strangers = new Set<number>();
  let clearedAt = -Infinity;
  return () => {
    if (performance.now() - clearedAt > STRANGERS_MS) {
      strangers.clear();
      clearedAt = performance.now();
    }
    const all = listProcesses(strangers);
    const found = searchProcesses(record, all);
    const keeper = all.find(({ pid }) => pid === record.pid)?.parent;
    // A child of the keeper may be a command on its way into the dyno.
    for (const { pid, parent } of all) if (parent !== keeper && !found.includes(pid)) strangers.add(pid);
    return found;
  };
}

function searchProcesses({ pid: leader, containment }: DynoRecord, all: readonly ProcessEntry[]): number[] {
  if (containment.tag !== 'namespace') {
    return dynoProcesses(leader, containment, all).filter((pid) => argvOf(pid)[3] !== 'kith-lease');
  }
  const init = all.find(({ parent }) => parent === leader);
  if (init === undefined) return [];
  const found = new Set(familyOf(init.pid, all));
  // Exec commands descend from the keeper. They and their `nsenter` share the dyno's mounts.
  const mounts = mountsOf(init.pid);
  if (mounts === null || mounts === mountsOf(process.pid)) return [...found];
  for (const { pid } of all) {
    if (found.has(pid) || mountsOf(pid) !== mounts) continue;
    for (const member of familyOf(pid, all)) found.add(member);
  }
  return [...found];
}

function mountsOf(pid: number): string | null {
  try {
    return readlinkSync(`/proc/${pid}/ns/mnt`);
  } catch {
    // The process has exited, or belongs to another user.
    return null;
  }
}

function argvOf(pid: number): string[] {
  return Buffer.from(readKernelFile(`/proc/${pid}/cmdline`), 'latin1')
    .toString()
    .split('\0');
}
