import { markOf, readStamp, requestMark } from '../../src/ledger/request-stamp.ts';
import type { FaultKind } from './faults.ts';
import type { SimPeer } from './sim-peer.ts';
import { USER, type Workload } from './workload.ts';

/** Faults that neither take a host away nor cut it off. After others, a release command may start again. */
const MAY_NOT_RERUN: ReadonlySet<FaultKind> = new Set([
  'stall',
  'freeze',
  'slow-disk',
  'slow-network',
  'slow-fetch',
  'gossip-loss',
  'gossip-late',
  'clock-skew',
  'clock-jump',
  'clock-hour-off',
  'dyno-crashes',
  'boot-failures',
]);

/** Requests that reached one peer once, and were written twice. No fault excuses that. */
export function writtenTwice({ disk }: SimPeer, { repeated }: Workload): string[] {
  const excused = new Set([...repeated].map((request) => requestMark(request, USER)));
  const stamped = disk.all().flatMap(({ op }) => {
    const stamp = readStamp(op);
    return stamp === null || excused.has(markOf(stamp)) ? [] : [{ stamp, kind: op.kind }];
  });
  return [...Map.groupBy(stamped, ({ stamp }) => stamp).values()]
    .filter((ops) => ops.length > 1)
    .map((ops) => `one request wrote ${ops.length} ${ops[0]?.kind} ops`);
}

export function runTwice(peers: readonly SimPeer[], faults: readonly FaultKind[]): string[] {
  if (!faults.every((kind) => MAY_NOT_RERUN.has(kind))) return [];
  const runs = peers.flatMap(({ name, releaseRuns }) => releaseRuns.map((run) => ({ ...run, name })));
  return [...Map.groupBy(runs, ({ release, slug }) => `${release} ${slug}`).values()]
    .filter((same) => same.length > 1)
    .map(
      (same) =>
        `the command of release ${same[0]?.release} ran on ${same.map(({ name }) => name).join(', ')}`,
    );
}
