import { textOrEmpty } from '../../../agent/lib/files/text-or-empty.ts';
import { argsOf, processTrees, type ProcessEntry } from '../../lib/process-trees.ts';
import type { LabHost } from '../host.ts';
import { partOf } from '../process-parts.ts';

/** Bytes count what programs read from files, pipes and sockets, even from the page cache. Listings do not count. */
export type Used = { readonly cpuMs: number; readonly readBytes: number };

const SAMPLE_MS = 500;

/** Adds up what the hosts' agents and routers use with their children, such as restic, also across a reboot. */
export class Meter implements Disposable {
  /** The most resident memory on one host. */
  peakBytes = 0;
  /** Whether restic was at work at the last sample. */
  hasRestic = false;
  readonly #hosts: readonly LabHost[];
  /** By the pid at the top of each tree. Linux adds a child that has ended to its parent. */
  readonly #trees = new Map<number, Used>();
  readonly #before: Used;
  readonly #timer = setInterval(() => this.#sample(), SAMPLE_MS);

  constructor(hosts: readonly LabHost[]) {
    this.#hosts = hosts;
    this.#before = this.#sample();
  }

  get used(): Used {
    const { cpuMs, readBytes } = this.#sample();
    return { cpuMs: cpuMs - this.#before.cpuMs, readBytes: readBytes - this.#before.readBytes };
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  #sample(): Used {
    this.hasRestic = false;
    for (const { dir } of this.#hosts) {
      const all = processTrees((pid) => argsOf(pid).some((arg) => arg === dir || arg.startsWith(`${dir}/`)));
      const isOwn = ({ pid }: ProcessEntry): boolean => ['agent', 'router'].includes(partOf(pid) ?? '');
      // The keeper's children are the dynos.
      const treeOf = (top: ProcessEntry): ProcessEntry[] => [
        top,
        ...all.filter((each) => each.parent === top.pid && partOf(each.pid) === null).flatMap(treeOf),
      ];
      let residentBytes = 0;
      for (const top of all.filter(isOwn)) {
        const tree = treeOf(top);
        const now = sum(tree.map(({ pid, cpuMs }) => ({ cpuMs, readBytes: counter(pid, 'io', 'rchar') })));
        // A child that ends during a sample is missing from it.
        const { cpuMs, readBytes } = this.#trees.get(top.pid) ?? now;
        this.#trees.set(top.pid, {
          cpuMs: Math.max(cpuMs, now.cpuMs),
          readBytes: Math.max(readBytes, now.readBytes),
        });
        for (const { pid } of tree) residentBytes += counter(pid, 'status', 'VmRSS') * 1_024;
        this.hasRestic ||= tree.some(
          ({ pid }) => argsOf(pid)[0]?.endsWith('restic') === true && !isSuspended(pid),
        );
      }
      this.peakBytes = Math.max(this.peakBytes, residentBytes);
    }
    return sum([...this.#trees.values()]);
  }
}

function sum(list: readonly Used[]): Used {
  const total = (key: keyof Used): number => list.reduce((all, each) => all + each[key], 0);
  return { cpuMs: total('cpuMs'), readBytes: total('readBytes') };
}

function isSuspended(pid: number): boolean {
  return textOrEmpty(`/proc/${pid}/stat`).includes(') T ');
}

function counter(pid: number, file: 'io' | 'status', name: string): number {
  return Number(new RegExp(`^${name}:\\s*(\\d+)`, 'm').exec(textOrEmpty(`/proc/${pid}/${file}`))?.[1] ?? 0);
}
