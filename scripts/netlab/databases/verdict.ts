/** An acknowledged write. Times come from `monotonicMs`, so no wrong clock affects them. */
export type Ack = {
  readonly writer: string;
  readonly id: string;
  readonly server: string;
  readonly sentAt: number;
  readonly endedAt: number;
};

export type Attempt = Ack | { readonly writer: string; readonly error: string; readonly endedAt: number };

export type Verdict = {
  readonly lost: readonly Ack[];
  /** The longest time for which one server acknowledged writes that are lost, without its pauses. */
  readonly lostMs: number;
  /** Writes that a server received and acknowledged after its successor had acknowledged one. */
  readonly rivals: readonly Ack[];
};

/** Redis answers before it replicates, so a failover may lose the writes of this long. */
export const REDIS_LOSS_MS = 3_000;
/** Writers write ten times as often, so a longer silence means that the server took no writes. */
const PAUSE_MS = 1_000;

/** Compares what clients were told with the rows that the database has. */
export function judge(acks: readonly Ack[], rows: ReadonlySet<string>): Verdict {
  const lost = acks.filter(({ id }) => !rows.has(id));
  const busyMs = (list: readonly Ack[]): number =>
    intervals(list.map(({ endedAt }) => endedAt)).reduce((sum, ms) => (ms < PAUSE_MS ? sum + ms : sum), 0);
  return { lost, lostMs: Math.max(0, ...byServer(lost).map(busyMs)), rivals: findRivals(acks) };
}

/** @param lostMsMax null allows no loss at all */
export function violations({ lost, lostMs, rivals }: Verdict, lostMsMax: number | null): readonly string[] {
  const found: string[] = [];
  if (lost.length > 0 && (lostMsMax === null || lostMs > lostMsMax))
    found.push(`${lost.length} acknowledged rows are missing (${seconds(lostMs)}), such as ${lost[0]?.id}`);
  if (rivals.length > 0)
    found.push(
      `Two servers acknowledged writes: the older one took ${rivals.length}, such as ${rivals[0]?.id}`,
    );
  return found;
}

/** The longest time between `since` and the last write in which none was acknowledged. */
export function longestGapMs(acks: readonly Ack[], since: number): number {
  const times = acks.map(({ endedAt }) => endedAt).filter((at) => at > since);
  return Math.max(0, ...intervals([since, ...times]));
}

/** The longest gap that any single writer saw. */
export function slowestWriterMs(acks: readonly Ack[], since: number): number {
  const lists = Map.groupBy(acks, ({ writer }) => writer).values();
  return Math.max(0, ...lists.map((list) => longestGapMs(list, since)));
}

export function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}

/** An answer may arrive late, so only the time of sending proves that a server was still at work. */
export function findRivals(acks: readonly Ack[]): readonly Ack[] {
  const servers = byServer(acks.toSorted((a, b) => a.endedAt - b.endedAt));
  const sentAfter = (list: readonly Ack[], [first]: readonly Ack[]): readonly Ack[] =>
    list.filter(({ sentAt }) => sentAt > (first?.endedAt ?? Infinity));
  return servers.flatMap((list, index) => {
    const successor = servers.slice(index + 1).find((other) => sentAfter(other, list).length > 0);
    return sentAfter(list, successor ?? []);
  });
}

function byServer(acks: readonly Ack[]): readonly (readonly Ack[])[] {
  return [...Map.groupBy(acks, ({ server }) => server).values()];
}

function intervals(times: readonly number[]): readonly number[] {
  return times.toSorted((a, b) => a - b).map((at, index, sorted) => at - (sorted[index - 1] ?? at));
}
