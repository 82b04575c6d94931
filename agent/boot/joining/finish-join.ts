/*
 * A peer that joins a cluster with a long history copies the ledger before its loop, API, router feed and workers
 * exist. Nothing can therefore act on part of the history. The peer answers no probes meanwhile, so the members give it
 * no writes, duties or dynos.
 */
import type { Logger } from 'pino';
import type { Store } from '../../../src/interfaces/store.ts';
import { openMesh, type MeshOptions } from '../../hosts/mesh/mesh.ts';
import type { OnProgress } from '../../hosts/snapshots/stored-ops.ts';
import { copyLedger, type Joining } from '../../hosts/sync/copy-ledger.ts';
import type { DataDir } from '../data-dir.ts';
import { openJoinStatus } from './join-status.ts';
import { withRebuildStatus } from '../rebuild-status.ts';
import { renewLeases } from '../renew-leases.ts';
import { watchRemoval } from './watch-removal.ts';

export type JoinParts = {
  readonly store: Store;
  readonly dir: DataDir;
  readonly seed: Uint8Array;
  readonly mdnsOf: (cluster: string) => MeshOptions['mdns'];
  readonly stopping: AbortSignal;
  readonly log: Logger;
};

/** Returns the result of `load`, after copying the rest of the ledger if a join is unfinished. */
export async function finishJoin<Loaded>(
  parts: JoinParts,
  load: (onProgress: OnProgress) => Promise<Loaded>,
): Promise<Loaded> {
  const { store, dir, seed, stopping, log } = parts;
  const joining = ((await store.getRecord('joining')) ?? null) as Joining | null;
  if (joining === null) return withRebuildStatus(dir.socket, log, load);
  await using status = await openJoinStatus(dir.socket, log);
  await using mesh = await openMesh({ seed, listen: [], log, mdns: parts.mdnsOf(joining.cluster) });
  await renewLeases(
    mesh,
    store,
    joining.members.map(({ peer }) => peer),
  );
  const removed = watchRemoval(mesh, joining);
  const signal = AbortSignal.any([stopping, removed]);
  mesh.setMembers(joining.members);
  const copyAndLoad = async (): Promise<Loaded> => {
    await copyLedger(joining, { mesh, store, signal, onProgress: status.copying }).finally(() =>
      removed.throwIfAborted(),
    );
    status.loading();
    return load(status.loading);
  };
  // The first pass can take long. The second adds what was written meanwhile, such as the revocation of a token.
  await copyAndLoad();
  const loaded = await copyAndLoad();
  await store.append([], { joining: null, copied: null });
  return loaded;
}
