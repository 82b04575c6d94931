import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { SAVE_EVERY_OPS, type Snapshots } from '../hosts/snapshots/snapshots.ts';
import { forksOf } from '../hosts/snapshots/stored-ops.ts';
import type { PeerLoop } from '../peer/peer-loop.ts';
import type { Store } from '../../src/interfaces/store.ts';
import type { Tasks } from '../lib/waiting/tasks.ts';

type Parts = {
  readonly loop: PeerLoop;
  readonly store: Store;
  readonly snapshots: Snapshots;
  readonly tasks: Tasks;
  readonly closing: AbortSignal;
  readonly startOver: (how: 'stay') => void;
  readonly log: Logger;
};

/** Writes wait for a save that is this far behind, so that catching up with other peers needs bounded memory. */
const UNSAVED_OPS_MAX = 4_000;

/** Stores the loop's ops, and saves its ledger after every few hundred. */
export function keepSnapshot(parts: AsyncDisposableStack, agent: Parts): void {
  const { loop, store, closing, log } = agent;
  const snapshot = agent.snapshots.current;
  let saving: Promise<void> | null = null;
  let isWaitingForStore = false;
  const stored = async (): Promise<void> => {
    isWaitingForStore = true;
    await loop.drained;
    isWaitingForStore = false;
    // A closed loop drops the ops that it has not stored.
    closing.throwIfAborted();
  };
  const saveIfDue = (): void => {
    if (closing.aborted || !snapshot.lacks(loop.state, SAVE_EVERY_OPS)) return;
    saving ??= snapshot
      .save(() => loop.state, stored)
      .catch((err: unknown) => {
        if (!closing.aborted) log.error({ err }, "failed to save the ledger's snapshot");
      })
      .finally(() => {
        saving = null;
        // The end of a burst would otherwise stay in memory until the next write.
        saveIfDue();
      });
  };
  loop.perform('persist', async ({ ops, records }) => {
    await store.append(ops, ops.length === 0 ? records : { ...records, forks: forksOf(loop.state) });
    const isBehind = (): boolean =>
      saving !== null && !isWaitingForStore && snapshot.lacks(loop.state, UNSAVED_OPS_MAX);
    while (isBehind()) await sleep(10);
    saveIfDue();
  });
  parts.defer(async () => void (await saving));
  snapshot.records.onStuck = () => {
    log.error("the ledger's snapshot refuses writes, restarting to reopen it");
    agent.startOver('stay');
  };
  rebuildAfterDamage(agent);
  rebuildAfterRemoval(agent);
}

function rebuildAfterDamage({ snapshots, store, tasks, startOver, log }: Parts): void {
  const { records } = snapshots.current;
  records.onDamage = (damage) => {
    records.onDamage = () => {};
    log.error({ err: damage }, "the ledger's snapshot is damaged, restarting to rebuild it");
    tasks.run('discard the snapshot', () =>
      store.putRecord('snapshot', null).finally(() => startOver('stay')),
    );
  };
}

/** Dynos keep running meanwhile. The agent refuses the removed peer, all writes and all tokens. */
function rebuildAfterRemoval({ loop, snapshots, tasks, closing, startOver, log }: Parts): void {
  const stop = loop.changes.listen(() => {
    if (!loop.state.fold.needsRefold) return;
    stop();
    log.warn('a removal has undone ops, folding the ledger again');
    tasks.run('fold the ledger again', async () => {
      await loop.drained;
      await snapshots.rebuild(closing).finally(() => startOver('stay'));
    });
  });
}
