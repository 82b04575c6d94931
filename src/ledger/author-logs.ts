import { PlatformError } from '../errors.ts';
import type { ClusterId, Epoch, OpId, PeerId } from '../ids.ts';
import { emptyLog, extendLog, holds, type AuthorLog } from './author-log.ts';
import { resolveDraftRefs } from './draft-ref.ts';
import { nextHlc, type Hlc } from './hlc.ts';
import type { OpDraft, StoredOp } from './op.ts';
import { signOp, verifyOp, type Signer } from './signing.ts';

/** Every author's log that this peer holds, by `author/epoch`. Immutable to readers. */
export type AuthorLogs = ReadonlyMap<string, AuthorLog>;

/**
 * A summary of the ops that a peer holds. `author/epoch` maps to the highest sequence number, and `author/epoch/head`
 * to a digest that distinguishes different logs of equal height.
 */
export type Vector = Readonly<Record<string, number>>;

/** A range of one author's log. `to` is inclusive. */
export type LogRange = {
  readonly author: PeerId;
  readonly epoch: Epoch;
  readonly from: number;
  readonly to: number;
};

export type Acceptance = {
  readonly logs: AuthorLogs;
  /** New ops to store and then fold, in order within each log. Ops already held are neither accepted nor rejected. */
  readonly accepted: readonly StoredOp[];
  readonly rejected: readonly { readonly id: OpId; readonly reason: string }[];
  /**
   * Ops that arrived before their predecessors. `have` is the last sequence number before the gap, or -1 if a whole
   * branch is missing.
   */
  readonly gaps: readonly {
    readonly author: PeerId;
    readonly epoch: Epoch;
    readonly have: number;
    readonly got: number;
  }[];
  /** Sequence numbers that now have two ops. Both are kept, and the epoch is sealed. */
  readonly equivocations: readonly {
    readonly author: PeerId;
    readonly epoch: Epoch;
    readonly seq: number;
  }[];
};

type Findings = { [Key in Exclude<keyof Acceptance, 'logs'>]: Acceptance[Key][number][] };

/** After this many bad signatures in one run of ops, the remaining unproven ops are rejected without verification. */
const BAD_SIGNATURES_MAX = 16;

export function emptyLogs(): AuthorLogs {
  return new Map();
}

/**
 * Accepts ops from other peers, by any authors and in any order. The hash chain lets one valid signature authenticate
 * all earlier ops, so only the last op of each run is verified. Earlier ops may therefore have invalid signatures, and
 * a range that ends in one would be rejected. Always serve ranges up to the log's height, because that op was verified
 * here.
 * @param cluster ops from other clusters are rejected; null until this peer has a cluster
 */
export function acceptOps(logs: AuthorLogs, ops: readonly StoredOp[], cluster: ClusterId | null): Acceptance {
  return takeOps(logs, ops, { cluster, isTrusted: false });
}

/**
 * Loads ops from the local store. Checks the chain but not the signatures, which were verified on arrival. If the disk
 * lost an op, the log ends before it and other peers resend the rest.
 */
export function restoreOps(logs: AuthorLogs, ops: readonly StoredOp[]): AuthorLogs {
  return takeOps(logs, ops, { cluster: null, isTrusted: true }).logs;
}

export function holdsOp(logs: AuthorLogs, stored: StoredOp): boolean {
  const log = logs.get(logKey(stored.op.author, stored.op.epoch));
  return log !== undefined && holds(log, stored);
}

/**
 * The vector that this peer advertises. It omits logs with a missing branch, so that other peers resend them from the
 * start.
 */
export function vectorOf(logs: AuthorLogs): Vector {
  return vectorOfThose([...logs].filter(([, { suspect }]) => suspect === null));
}

/**
 * The vector of what this peer can send. It includes logs with a missing branch, because the peer with that branch may
 * lack earlier ops.
 */
export function holdingsOf(logs: AuthorLogs): Vector {
  return vectorOfThose([...logs]);
}

function vectorOfThose(logs: readonly (readonly [key: string, log: AuthorLog])[]): Vector {
  const vector: Record<string, number> = {};
  for (const [key, { height, headDigest }] of logs) {
    if (height < 0) continue;
    vector[key] = height;
    vector[`${key}/head`] = headDigest;
  }
  return vector;
}

/**
 * The ranges in `mine` that `theirs` lacks. A log with the same height but a different digest has forked, and is sent
 * in full.
 */
export function rangesMissing(mine: Vector, theirs: Vector): readonly LogRange[] {
  const ranges: LogRange[] = [];
  for (const [key, to] of Object.entries(mine)) {
    const [author, epoch, isDigest] = key.split('/');
    if (isDigest !== undefined) continue;
    const headKey = `${key}/head`;
    const [head, theirHead] = [mine[headKey], theirs[headKey]];
    const isBranch = theirs[key] === to && theirHead !== undefined && theirHead !== head;
    const from = isBranch ? 0 : (theirs[key] ?? -1) + 1;
    if (from <= to) ranges.push({ author: author as PeerId, epoch: epoch as Epoch, from, to });
  }
  return ranges;
}

/** Whether the author must stop writing in this epoch because two of its ops share a sequence number. */
export function isSealed(logs: AuthorLogs, author: PeerId, epoch: Epoch): boolean {
  return (logs.get(logKey(author, epoch))?.siblings.size ?? 0) > 0;
}

/** Height by epoch of one author's logs. */
export function heightsOf(logs: AuthorLogs, author: PeerId): Readonly<Record<string, number>> {
  const own = [...logs.values()].filter((log) => log.author === author && log.height >= 0);
  return Object.fromEntries(own.map((log) => [log.epoch, log.height]));
}

/**
 * Appends drafts to the signer's own log. Later drafts may refer to earlier ones with `draftRef`. Throws `conflict` if
 * the epoch is sealed, and `too_large` if an op exceeds 256 KiB.
 */
export function appendDrafts(
  logs: AuthorLogs,
  at: {
    readonly cluster: ClusterId;
    readonly signer: Signer;
    readonly epoch: Epoch;
    readonly hlc: Hlc;
    readonly wall: number;
  },
  drafts: readonly OpDraft[],
): { logs: AuthorLogs; ops: readonly StoredOp[]; hlc: Hlc } {
  const { cluster, signer, epoch, wall } = at;
  const author = signer.peer;
  if (isSealed(logs, author, epoch)) {
    throw new PlatformError(
      'conflict',
      `Cannot append to epoch "${epoch}": two of its ops have the same sequence number`,
      {
        hint: 'Start a new epoch',
      },
    );
  }
  const log = logs.get(logKey(author, epoch)) ?? emptyLog(author, epoch);
  const ops: StoredOp[] = [];
  let hlc = at.hlc;
  for (const draft of drafts) {
    hlc = nextHlc(hlc, wall);
    const { kind, ...said } = draft.body;
    const { stamp, actor, act } = draft;
    const body = {
      ...said,
      ...(stamp !== undefined && { stamp }),
      ...(actor !== undefined && { actor }),
      ...(act !== undefined && { act }),
    };
    const seq = log.height + 1 + ops.length;
    const prev = ops.at(-1)?.id ?? log.head;
    const parents = resolveDraftRefs(draft.parents, ops);
    ops.push(signOp({ v: 1, cluster, author, epoch, seq, prev, hlc, parents, kind, body }, signer));
  }
  return { logs: new Map(logs).set(logKey(author, epoch), extendLog(log, ops).log), ops, hlc };
}

function takeOps(
  logs: AuthorLogs,
  ops: readonly StoredOp[],
  how: { readonly cluster: ClusterId | null; readonly isTrusted: boolean },
): Acceptance {
  const found: Findings = { accepted: [], rejected: [], gaps: [], equivocations: [] };
  const byLog = new Map<string, StoredOp[]>();
  for (const stored of ops) {
    const { author, epoch, cluster } = stored.op;
    if (how.cluster !== null && cluster !== how.cluster) {
      found.rejected.push({ id: stored.id, reason: `from another cluster, "${cluster}"` });
      continue;
    }
    const key = logKey(author, epoch);
    const run = byLog.get(key);
    if (run === undefined) byLog.set(key, [stored]);
    else run.push(stored);
  }
  const next = new Map(logs);
  for (const [key, run] of byLog) {
    const { author, epoch } = (run[0] as StoredOp).op;
    const log = takeRun(next.get(key) ?? emptyLog(author, epoch), run, how.isTrusted, found);
    if (log.height >= 0) next.set(key, log);
  }
  return { logs: next, ...found };
}

/** Links and verifies ops for one log, and records gaps and forks in `found`. */
function takeRun(log: AuthorLog, run: readonly StoredOp[], isTrusted: boolean, found: Findings): AuthorLog {
  run = [...run].sort((a, b) => a.op.seq - b.op.seq);
  const { linked, loose } = link(log, run);
  const proven = isTrusted ? linked : prove(linked, found);
  const { log: extended, forks } = extendLog(log, proven);
  const { author, epoch } = log;
  for (const op of proven) found.accepted.push(op);
  for (const seq of forks) found.equivocations.push({ author, epoch, seq });

  const first = loose[0];
  const hasPassedSuspect =
    log.suspect !== null && run.some((stored) => stored.op.seq === (log.suspect ?? 0) - 1);
  const settled = hasPassedSuspect ? { ...extended, suspect: null } : extended;
  if (first === undefined) return settled;
  const isBranch = first.op.seq <= extended.height + 1 && (isTrusted || verifyOp(first));
  found.gaps.push({ author, epoch, have: isBranch ? -1 : extended.height, got: first.op.seq });
  return isBranch && !isTrusted ? { ...settled, suspect: first.op.seq } : settled;
}

/** Splits new ops into `linked` (their `prev` is in the log or linked in this run) and `loose` (the rest). */
function link(log: AuthorLog, run: readonly StoredOp[]): { linked: StoredOp[]; loose: StoredOp[] } {
  const linked: StoredOp[] = [];
  const loose: StoredOp[] = [];
  const fresh = new Set<OpId>();
  for (const stored of run) {
    const { seq, prev } = stored.op;
    if (fresh.has(stored.id) || holds(log, stored)) continue;
    const isLinked = prev === null || fresh.has(prev) || log.ids.get(seq - 1)?.includes(prev);
    if (!isLinked) {
      loose.push(stored);
      continue;
    }
    fresh.add(stored.id);
    linked.push(stored);
  }
  return { linked, loose };
}

/** Returns the ops covered by a valid signature. Works backwards, because an authentic op proves its predecessor. */
function prove(linked: readonly StoredOp[], found: Findings): StoredOp[] {
  const proven = new Set<OpId>();
  let badSignatures = 0;
  for (const stored of linked.toReversed()) {
    if (!proven.has(stored.id)) {
      if (badSignatures >= BAD_SIGNATURES_MAX || !verifyOp(stored)) {
        badSignatures += 1;
        found.rejected.push({ id: stored.id, reason: `not signed by its author "${stored.op.author}"` });
        continue;
      }
      proven.add(stored.id);
    }
    if (stored.op.prev !== null) proven.add(stored.op.prev);
  }
  return linked.filter((stored) => proven.has(stored.id));
}

function logKey(author: PeerId, epoch: Epoch): string {
  return `${author}/${epoch}`;
}
