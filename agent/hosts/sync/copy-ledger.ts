import { setTimeout as sleep } from 'node:timers/promises';
import { backOffMs, type BackOff } from '../../../src/back-off.ts';
import { messageOf } from '../../../src/errors.ts';
import type { ClusterId, PeerId } from '../../../src/ids.ts';
import type { JoinGrant, Mesh } from '../../../src/interfaces/mesh.ts';
import type { Store } from '../../../src/interfaces/store.ts';
import type { Vector } from '../../../src/ledger/author-logs.ts';
import { decodeOp } from '../../../src/ledger/codec.ts';
import { checkCopied } from '../../../src/hosts/sync/check-copied.ts';
import { opsBeyond, resumeFrom } from '../../../src/hosts/sync/heights.ts';
import { pullOps } from './op-stream.ts';
import { bestFirst } from '../../../src/hosts/nearness/best-first.ts';

const RETRY: BackOff = { firstMs: 100, maxMs: 10_000 };

/** The store record `joining`. It exists from the admission until the peer has loaded the whole ledger. */
export type Joining = Pick<JoinGrant, 'cluster' | 'members'> & NonNullable<JoinGrant['ledger']>;

/** `obstacle` says why the copy is not advancing. */
export type CopyProgress = { readonly ops: number; readonly total: number; readonly obstacle: string | null };

export type CopyParts = {
  readonly mesh: Pick<Mesh, 'open' | 'nameOf' | 'connected'>;
  readonly store: Pick<Store, 'append' | 'getRecord'>;
  readonly signal: AbortSignal;
  readonly onProgress: (progress: CopyProgress) => void;
  /** Gives up after this many attempts in a row that copy nothing new. No limit by default. */
  readonly attemptsMax?: number;
};

/**
 * Copies all that one member holds into the store, and turns to another member after a failure. Each batch is stored
 * with the heights that it reaches (the record `copied`), so the copy resumes after a crash.
 * @returns false if it gave up
 */
export async function copyLedger(joining: Joining, parts: CopyParts): Promise<boolean> {
  const { mesh, store, signal, onProgress, attemptsMax = Infinity } = parts;
  let held = ((await store.getRecord('copied')) ?? {}) as Vector;
  let failures = 0;
  let attempts = 0;
  const report = (obstacle: string | null): void => {
    const ops = opsBeyond(held);
    onProgress({ ops, total: ops + opsBeyond(joining.heights, held), obstacle });
  };
  const copyFrom = async (source: PeerId): Promise<void> => {
    for await (const batch of pullOps(mesh, source, resumeFrom(held), signal)) {
      const ops = batch.map(decodeOp);
      const copied = checkCopied(held, ops, joining.cluster);
      await store.append(ops, { copied });
      if (opsBeyond(copied, held) > 0) attempts = 0;
      held = copied;
      report(null);
    }
    // The inviter may have lost ops since, and then nobody may have them.
    if (source !== joining.inviter && opsBeyond(joining.heights, held) > 0)
      throw new Error('The connected member has only part of the ledger');
  };
  for (;;) {
    attempts += 1;
    const source = chooseSource(mesh.connected(), joining.inviter, failures);
    try {
      if (source !== undefined) {
        await copyFrom(source);
        return true;
      }
      report('No member is connected');
    } catch (error) {
      failures += 1;
      report(messageOf(error));
    }
    signal.throwIfAborted();
    if (attempts >= attemptsMax) return false;
    await sleep(backOffMs(RETRY, failures + 1, Math.random()), undefined, { signal });
  }
}

/** Like `copyLedger`, but never turns to another member, which may lack ops that `source` has. */
export function copyFromMember(cluster: ClusterId, source: PeerId, parts: CopyParts): Promise<boolean> {
  const { mesh } = parts;
  const only: CopyParts['mesh'] = {
    open: mesh.open.bind(mesh),
    nameOf: mesh.nameOf.bind(mesh),
    connected: () => [source],
  };
  return copyLedger({ cluster, members: [], inviter: source, heights: {} }, { ...parts, mesh: only });
}

/** The inviter first, then each connected member in turn. */
function chooseSource(connected: readonly PeerId[], inviter: PeerId, failures: number): PeerId | undefined {
  const order = bestFirst(
    connected.map((peer) => ({ peer })),
    [({ peer }) => peer === inviter],
  );
  return order[failures % order.length];
}
