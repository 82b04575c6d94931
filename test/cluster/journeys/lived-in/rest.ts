import { existsSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { inNetwork } from '../../../../scripts/lib/agent-process.ts';
import { must, run } from '../../../../scripts/lib/kith.ts';
import { argsOf } from '../../../../scripts/lib/process-trees.ts';
import type { LabHost } from '../../../../scripts/netlab/host.ts';
import { partOf } from '../../../../scripts/netlab/process-parts.ts';
import { eventually } from '../../../helpers/eventually.ts';
import { WAIT_MS } from '../../cluster.ts';

/** What all hosts together hold and do while nobody uses them. Each entry appears as often as it was found. */
export type Rest = { readonly held: readonly string[]; readonly wakeUps: readonly string[] };
type Timers = { readonly period: number; readonly wakeUps: string[]; readonly intervals: string[] };

/** A slow timer may fire on each of three hosts in one period, and on none in another. Some timers have jitter too. */
const SPARE_WAKE_UPS = 3;
const JITTER = 1.5;
/** The locks of libp2p's peer store. Even in a new cluster, they set anything from 3 to 14 timers in a period. */
const PEER_STORE = { timer: /^Queue\.output /, usualMax: 14 };
/** iptables creates its built-in chains at their first use. They stay when they are empty again. */
const BUILT_IN = /^(?:table ip6? filter \{|chain (?:INPUT|FORWARD) \{|type filter .* policy accept;|\})$/;
/** The number of a closed port, or its table's host. They follow a dyno, so only their count must stay. */
const FOLLOWS_DYNO = /(?<=^meta l4proto \{ tcp, udp \} th dport .*)\d+(?=.* drop$)|(?<=kith_closed_)\w+/g;

/** @param counts the folder that `count-timers.cjs` writes to */
export async function measureRest(hosts: readonly LabHost[], counts: string): Promise<Rest> {
  const pids = (): number[] => hosts.flatMap(({ processes }) => processes);
  const read = (pid: number): Timers => JSON.parse(readFileSync(join(counts, `${pid}`), 'utf8')) as Timers;
  const periodOf = (pid: number): number => (existsSync(join(counts, `${pid}`)) ? read(pid).period : 0);
  const began = new Map(pids().map((pid) => [pid, periodOf(pid)]));
  const timers = await eventually(
    () => {
      const counted = pids().filter((pid) => partOf(pid) === 'agent' || periodOf(pid) > 0);
      return counted.every((pid) => periodOf(pid) > (began.get(pid) ?? 0)) ? counted.map(read) : null;
    },
    { withinMs: WAIT_MS, everyMs: 2_000 },
  );
  return {
    wakeUps: timers.flatMap(({ wakeUps }) => wakeUps),
    held: [
      ...timers.flatMap(({ intervals }) => intervals.map((place) => `interval ${place}`)),
      ...pids().map((pid) => `process ${partOf(pid) ?? programOf(pid)}`),
      ...(await Promise.all(hosts.map(inKernel))).flat(),
    ],
  };
}

/** Lists what `now` has more of than `before`. */
export function growth(before: Rest, now: Rest): string[] {
  const over = (kind: keyof Rest, limit: (count: number) => number): string[] =>
    [...new Set(now[kind])].flatMap((entry) => {
      const count = (rest: Rest): number => rest[kind].filter((each) => each === entry).length;
      const usualMax = PEER_STORE.timer.test(entry) ? PEER_STORE.usualMax : 0;
      return count(now) > Math.max(usualMax, limit(count(before)))
        ? [`${kind}: ${entry}: ${count(before)} became ${count(now)}`]
        : [];
    });
  return [...over('held', (count) => count), ...over('wakeUps', (count) => count * JITTER + SPARE_WAKE_UPS)];
}

function programOf(pid: number): string {
  const args = argsOf(pid);
  return /agent\/\S+\.js/.exec(args.join(' '))?.[0] ?? basename(args[0] ?? '');
}

async function inKernel({ network }: LabHost): Promise<string[]> {
  const lines = async (program: string, ...args: readonly string[]): Promise<string[]> => {
    const [command, ...front] = inNetwork(network, program);
    return must(await run(command, [...front, ...args])).stdout.match(/\S.*/g) ?? [];
  };
  // A dyno gets another port at each start, so a listener goes by its owner.
  const listeners = (await lines('ss', '-Hlntup')).map(
    (line) => `${line.slice(0, 3)} listener of ${programOf(Number(/pid=(\d+)/.exec(line)?.[1]))}`,
  );
  return [
    ...listeners,
    ...(await lines('nft', '--stateless', 'list', 'ruleset'))
      .filter((line) => !BUILT_IN.test(line))
      .map((line) => `firewall ${line.replaceAll(FOLLOWS_DYNO, 'N')}`),
    ...(await lines('ip', '-brief', 'address')).map((line) => `interface ${line}`),
  ];
}
