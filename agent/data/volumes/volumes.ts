/*
 * A volume is on one peer, its owner (`Volume.place`). Only the owner writes the ops that hold or move it
 * (src/ledger/volumes/decide-volume.ts). These need no home peer or lock, because a single op transfers both the
 * volume and the right to write them.
 *
 * A move has four steps:
 * 1. The request is forwarded to the owner, which builds a mirror on the target while the dynos run (live-move.ts).
 * 2. It writes `volume.hold`. Placement then stops the volume's dynos (`stoppedVolume` in src/dynos/placement/eligible.ts),
 *    and volume-work.ts waits for them to exit. One more round completes the mirror. For a volume with roles, the target
 *    instead fetches the packed folder now, and unpacks it into `.arrived/VOLUME.COPY`, which is never mounted.
 * 3. The owner writes `volume.move`.
 * 4. The target makes its copy live, writes `volume.ready` and releases the hold. Only then does the previous
 *    owner discard its copy, or make it a mirror. If the target dies, a user can let that copy take over.
 *
 * After a crash at any point, src/data/volumes/plan-volumes.ts derives the remaining steps from the ledger and the
 * disk: activate a received copy, return a volume whose copy is missing, or release an abandoned hold.
 * keep-volumes.ts runs them.
 *
 * A restore unpacks a copy, then moves the volume to that copy on the same peer. A backup only holds and packs, and
 * a running database server needs no hold (agent/data/databases/online-backup.ts). A
 * stored backup is a blob recorded by a `volume.backup` op; src/ledger/reach.ts decides which ones are kept.
 * One-off dynos and release commands mount the volumes of their process type, and block copying while they run.
 *
 * One exception to the single writer is `volume.recover`: a user declares the owner dead, and another peer moves the
 * volume to a copy that it unpacked from a backup (agent/data/backups/recover-volume.ts). The other is a mirror that takes
 * over (src/data/roles/live-copies/step-mirror.ts).
 */
import { FROM_HOLDERS } from '../../../src/previous-release.ts';
import { addAbortListener } from 'node:events';
import { z } from 'zod';
import { peerRef } from '../../../src/api/peer-names.ts';
import type { AppId, BackupId, BlobId, PeerId, VolumeId } from '../../../src/ids.ts';
import { assertNever } from '../../../src/step.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import type {
  RunningRestore,
  VolumeBackup,
  VolumeRef,
  Volumes,
  VolumeStatus,
  VolumeRestores,
} from '../../../src/interfaces/volumes.ts';
import type { KeptChore } from '../../lib/chores/chore-types.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import { anyReply, withReply, type PeerService } from '../../lib/peer-service/service.ts';
import { blobIdShape, idShape } from '../../lib/peer-service/shapes.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import { COPY_MS, VolumeCopying, type VolumeCopyingParts, type Delivery } from './volume-copying.ts';
import { keepVolumes, type KeeperParts } from './keep-volumes.ts';
import { writerOf } from '../../../src/ledger/volumes/holders.ts';
import { VolumeWork } from './volume-work.ts';
import { blobsInReach } from '../../../src/hosts/blobs/reach.ts';

/** Short because a user is waiting for the response. */
const STATUS_MS = 5_000;
/** A peer whose agent has just restarted is redialled within this time. */
const LINK_MS = 10_000;
/** Enough for terabytes on a slow link. The move itself fails when it stops making progress. */
const MOVE_MS = 14 * 24 * 3_600_000;

const id = z.string().regex(/^[0-9a-f-]{36}$/);
const ref = {
  app: id.transform((app) => app as AppId),
  volume: id.transform((volume) => volume as VolumeId),
};
const copy = z.string().regex(/^[0-9a-f]{16}$/);
const archive = blobIdShape;
const peer = idShape<PeerId>();
const requestShape = z.discriminatedUnion('do', [
  z.object({ do: z.literal('move'), ...ref, to: peer }),
  z.object({ do: z.literal('backup'), ...ref, isInUse: z.boolean().optional() }),
  z.object({ do: z.literal('cancel'), ...ref }),
  z.object({ do: z.literal('store'), ...ref, to: peer, isForPoint: z.boolean().optional() }),
  z.object({ do: z.literal('keep'), ...ref, archive }),
  z.object({ do: z.literal('restore'), ...ref, archive }),
  z.object({ do: z.literal('receive'), ...ref, copy, archive }),
  z.object({ do: z.literal('status'), ...ref }),
  z.object({ do: z.literal('has-files'), ...ref }),
  z.object({ do: z.literal('restores') }),
  z.object({ do: z.literal('drop'), archive, isDeleted: z.boolean().optional() }),
]);
type Request = z.infer<typeof requestShape>;
const backupShape = z.object({ archive, bytes: z.number().int().min(0), onlineMs: z.number().optional() });
const storedShape = z.object({ backup: z.string().transform((backup) => backup as BackupId) });
const statusShape = z.object({
  bytes: z.number().nullable(),
  isMeasuring: z.boolean().optional(),
  doing: z.string().nullable(),
});
const restoresShape = z.array(
  z.object({
    volume: ref.volume,
    backup: z.string().nullable(),
    doneBytes: z.number(),
    totalBytes: z.number().nullable(),
    secondsLeft: z.number().nullable(),
  }),
);

const volumeService: PeerService<Request> = {
  name: 'volume',
  request: requestShape,
  reply: anyReply,
};

type Parts = Omit<VolumeCopyingParts, 'send'> &
  Pick<KeeperParts, 'stored' | 'chores' | 'log' | 'mirrorEngine'> & {
    readonly mesh: Pick<Mesh, 'open' | 'nameOf' | 'serve' | 'self' | 'isConnected'>;
    readonly tasks: Tasks;
    /** Other live peers that hold a blob. */
    readonly holders: (blob: BlobId) => readonly PeerId[];
  };

/** Forwards each volume operation to the peer that has the volume. */
export class AgentVolumes implements Volumes {
  readonly #parts: Parts;
  readonly #work: VolumeWork;
  readonly #copying: VolumeCopying;
  #keeper: KeptChore | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    const send = (to: PeerId, request: Delivery): Promise<unknown> =>
      this.#ask(to, request, COPY_MS, anyReply);
    this.#work = new VolumeWork(parts, () => this.#keeper?.wake());
    this.#copying = new VolumeCopying({ ...parts, send }, this.#work);
  }

  start(): void {
    this.#keeper = keepVolumes({ ...this.#parts, busy: this.#work.busy });
  }

  /** Starts serving other peers. Call once the agent is ready for requests. */
  serve(): void {
    serve(this.#parts.mesh, volumeService, (request, from) => this.#answer(request, from));
  }

  async move({ app, volume }: VolumeRef, to: PeerId): Promise<void> {
    await this.#askOwner({ do: 'move', app, volume, to }, MOVE_MS, anyReply);
  }

  /**
   * Moves one of this peer's volumes, and leaves its home as it is.
   * @param mustBeDue may call the move off, just before it interrupts the app
   */
  moveOwn(own: VolumeRef, to: PeerId, mustBeDue?: () => Promise<void>): Promise<void> {
    return this.#copying.move(own, to, mustBeDue);
  }

  isBusy(volume: VolumeId): boolean {
    return this.#work.busy.has(volume);
  }

  async backup(
    { app, volume }: VolumeRef,
    cancelled = new AbortController().signal,
    isInUse = false,
  ): Promise<VolumeBackup> {
    const owner = this.#owner({ app, volume });
    cancelled.throwIfAborted();
    using _ = addAbortListener(cancelled, () => {
      if (owner === null) this.#copying.cancelBackup(volume);
      else this.#ask(owner, { do: 'cancel', app, volume }, STATUS_MS, anyReply).catch(() => undefined);
    });
    if (owner === null) return this.#copying[isInUse ? 'backupInUse' : 'backup']({ app, volume });
    const made = await this.#ask(
      owner,
      { do: 'backup', app, volume, ...(isInUse && { isInUse }) },
      COPY_MS,
      backupShape,
    );
    const signal = AbortSignal.any([this.#parts.closing, cancelled, AbortSignal.timeout(COPY_MS)]);
    try {
      await this.#parts.blobs.fetch(made.archive, [owner], signal, 'all');
    } finally {
      await this.#ask(owner, { do: 'drop', archive: made.archive }, STATUS_MS, anyReply);
    }
    return made;
  }

  onlineTar(ref: VolumeRef, signal: AbortSignal): Promise<AsyncIterable<Uint8Array> | null> {
    return this.#parts.onlineBackup(ref, signal);
  }

  async store({ app, volume }: VolumeRef, to: PeerId, isForPoint: boolean = false): Promise<BackupId> {
    return (await this.#askOwner({ do: 'store', app, volume, to, isForPoint }, COPY_MS, storedShape)).backup;
  }

  async restoreBackup({ app, volume }: VolumeRef, blob: BlobId): Promise<void> {
    await this.#askOwner({ do: 'restore', app, volume, archive: blob, ...FROM_HOLDERS }, COPY_MS, anyReply);
  }

  status({ app, volume }: VolumeRef): Promise<VolumeStatus> {
    return this.#askOwner({ do: 'status', app, volume }, STATUS_MS, statusShape);
  }

  hasFiles({ app, volume }: VolumeRef): Promise<boolean> {
    return this.#askOwner({ do: 'has-files', app, volume }, STATUS_MS, z.boolean());
  }

  async runningRestores(): Promise<readonly RunningRestore[]> {
    const { localPeer, mesh } = this.#parts;
    const others = localPeer.peers().filter((each) => each.peer !== mesh.self && mesh.isConnected(each.peer));
    const lists = others.map((each) =>
      this.#ask(each.peer, { do: 'restores' }, STATUS_MS, restoresShape).catch(() => []),
    );
    return [...this.restores.running(), ...(await Promise.all(lists)).flat()];
  }

  get restores(): VolumeRestores {
    return this.#copying.restores;
  }

  drop(blob: BlobId): Promise<void> {
    return this.#copying.drop(blob);
  }

  async dropEverywhere(archive: BlobId): Promise<void> {
    const { holders, mesh, log } = this.#parts;
    const others = holders(archive).filter((peer) => peer !== mesh.self);
    await this.drop(archive);
    const ask = (peer: PeerId): Promise<unknown> =>
      this.#ask(peer, { do: 'drop', archive, isDeleted: true }, 2 * STATUS_MS, anyReply).catch(
        (err: unknown) => log.info({ peer, blob: archive, err }, 'failed to remove a deleted backup'),
      );
    await Promise.all(others.map(ask));
  }

  /** The request can overtake the op. */
  async #dropDeleted(archive: BlobId): Promise<void> {
    const { localPeer, closing: signal } = this.#parts;
    await localPeer.when(() => !blobsInReach(localPeer.view()).has(archive), { withinMs: STATUS_MS, signal });
    await this.drop(archive);
  }

  async #answer(asked: Request, from: PeerId): Promise<unknown> {
    if (asked.do === 'restores') return this.restores.running();
    if (asked.do === 'drop')
      return asked.isDeleted === true ? this.#dropDeleted(asked.archive) : this.drop(asked.archive);
    const { app, volume } = asked;
    switch (asked.do) {
      case 'has-files':
        return this.#copying.hasFiles({ app, volume });
      case 'move':
        return this.#copying.moveForUser({ app, volume }, asked.to);
      case 'backup':
        return this.#backUpFor(from, { app, volume }, asked.isInUse === true);
      case 'cancel':
        return this.#copying.cancelBackup(volume);
      case 'store':
        return { backup: await this.#copying.store({ app, volume }, asked.to, asked.isForPoint) };
      case 'keep':
        return this.#copying.keep(asked.archive, from);
      case 'restore':
        return this.#copying.restore({ app, volume }, asked.archive, this.#parts.holders(asked.archive));
      case 'receive':
        return this.#copying.receive(volume, asked.copy, asked.archive, from);
      case 'status':
        return this.#copying.status({ app, volume });
      default:
        return assertNever(asked);
    }
  }

  async #backUpFor(asker: PeerId, volume: VolumeRef, isInUse: boolean): Promise<VolumeBackup> {
    const { localPeer, blobs, tasks, closing } = this.#parts;
    const made = await this.#copying[isInUse ? 'backupInUse' : 'backup'](volume);
    const isOver = (): boolean =>
      !blobs.has(made.archive) ||
      localPeer.peers().some((each) => each.peer === asker && ['down', 'gone'].includes(each.verdict));
    tasks.run('drop the archive of a dead host', async () => {
      if (await localPeer.when(isOver, { withinMs: COPY_MS, signal: closing })) await this.drop(made.archive);
    });
    return made;
  }

  async #askOwner<T>(request: Request & VolumeRef, withinMs: number, reply: z.ZodType<T>): Promise<T> {
    const owner = this.#owner(request);
    if (owner !== null) return this.#ask(owner, request, withinMs, reply);
    return reply.parse(await this.#answer(request, this.#parts.mesh.self));
  }

  async #ask<Reply>(
    owner: PeerId,
    request: Request,
    withinMs: number,
    reply: z.ZodType<Reply>,
  ): Promise<Reply> {
    const { localPeer, mesh, closing } = this.#parts;
    // No other peer can answer, so wait for a link. If none comes, `askPeer` reports that.
    await localPeer.when(() => mesh.isConnected(owner), { withinMs: LINK_MS, signal: closing });
    const host = peerRef(localPeer.view(), owner).name;
    return askPeer(mesh, owner, withReply(volumeService, reply), request, { withinMs, host });
  }

  /** The peer that has the volume; null for this one. */
  #owner(volume: VolumeRef): PeerId | null {
    const writer = writerOf(this.#work.must(volume).volume);
    return writer === this.#parts.mesh.self ? null : writer;
  }
}
