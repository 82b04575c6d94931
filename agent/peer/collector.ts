import { stat } from 'node:fs/promises';
import type { Logger } from 'pino';
import { cautiousTime } from '../../src/hosts/blobs/cautious-clock.ts';
import { UNKNOWN_KEPT_MS, blobsToRemove, type HeldBlob } from '../../src/hosts/blobs/collect.ts';
import { newestHeldImages } from '../../src/deploys/stack/related-images.ts';
import { blobsInReach, successorsOf } from '../../src/hosts/blobs/reach.ts';
import type { BlobId, PeerId } from '../../src/ids.ts';
import { slugsInUse } from '../../src/peer/dynos/slugs-in-use.ts';
import type { Blobs } from '../../src/interfaces/blobs.ts';
import type { PeerStatus, Collected } from '../../src/interfaces/local-peer.ts';
import type { Runtime } from '../../src/interfaces/runtime.ts';
import type { PeerLoop } from './peer-loop.ts';
import type { Setbacks } from '../../src/interfaces/setbacks.ts';
import type { Now } from '../../src/step.ts';
import { removeIfDamaged } from '../lib/files/remove-if-damaged.ts';
import { unlessMissing } from '../lib/files/disk.ts';
import { trashDates, trashTime } from '../../src/ledger/apps/trash/trash-time.ts';
import type { FolderAges } from '../data/lib/folder-ages.ts';
import { UNTIL_STUCK } from '../lib/chores/chore-types.ts';
import type { Chores } from '../lib/chores/chores.ts';
import { comingEnds, dueEnds } from '../../src/ledger/apps/trash/due-ends.ts';
import type { AppEnd } from '../../src/ledger/apps/trash/trash-types.ts';
import { imagesToReturnTo } from '../../src/ledger/cluster/stack-image.ts';

const COLLECT_EVERY_MS = 10 * 60_000;
const OWN_WORK = { kind: 'collect', key: 'slugs and images' } as const;
const OTHERS_WORK = { kind: 'collect', key: 'files' } as const;

export type CollectorParts = {
  readonly loop: PeerLoop;
  readonly blobs: Blobs;
  readonly runtime: Runtime;
  /** Live peers that report holding a blob. */
  readonly holders: (blob: BlobId) => readonly PeerId[];
  readonly peers: () => readonly PeerStatus[];
  readonly trashAges: FolderAges;
  readonly budgetBytes: number;
  /** Rejects if the ledger may lack the ops that name some blobs. */
  readonly mustBeComplete: () => Promise<void>;
  readonly setbacks: Setbacks;
  readonly log: Logger;
};

/** `now` is the result of `trashTime`. */
type Collectable = { collect(now: number): Promise<unknown> };

/** Frees disk space by removing slugs, layers and outputs that no release within rollback range needs. */
export class Collector {
  readonly #parts: CollectorParts;
  readonly #others: Collectable[] = [];
  #readings: readonly Now[] = [];
  #trashTime = 0;
  #dueEnds: readonly AppEnd[] = [];
  #running: Promise<Collected> | null = null;

  constructor(parts: CollectorParts) {
    this.#parts = parts;
  }

  /** As of the latest collection. Nothing expires before the first. */
  get trashTime(): number {
    return this.#trashTime;
  }

  /** As of the latest collection. */
  get dueEnds(): readonly AppEnd[] {
    return this.#dueEnds;
  }

  /** Adds parts that keep files outside the blob store. */
  include(...others: readonly Collectable[]): void {
    this.#others.push(...others);
  }

  repeat(chores: Chores): void {
    chores.keep({
      name: 'collect garbage',
      work: OWN_WORK,
      firstMs: COLLECT_EVERY_MS,
      everyMs: COLLECT_EVERY_MS,
      retry: { firstMs: COLLECT_EVERY_MS, maxMs: COLLECT_EVERY_MS },
      withinMs: UNTIL_STUCK,
      run: () => this.collect(),
    });
  }

  /** Their failures are reported apart, and do not fail a user's collection. */
  async #collectOthers(now: number): Promise<void> {
    const { setbacks, log } = this.#parts;
    const errors: unknown[] = [];
    for (const part of this.#others) await part.collect(now).catch((err: unknown) => errors.push(err));
    for (const err of errors) log.error({ err }, 'garbage collection failed');
    if (errors.length === 0) setbacks.succeeded(OTHERS_WORK);
    else setbacks.failed(OTHERS_WORK, errors[0]);
  }

  /** Runs one collection. Concurrent callers share it. */
  async collect(): Promise<Collected> {
    this.#running ??= this.#collect().finally(() => (this.#running = null));
    const collected = await this.#running;
    // A collection at a user's request also ends the alarm.
    this.#parts.setbacks.succeeded(OWN_WORK);
    return collected;
  }

  async #collect(): Promise<Collected> {
    const { loop, blobs, runtime, holders, budgetBytes, log } = this.#parts;
    await this.#parts.mustBeComplete();
    const trashed = [
      ...trashDates(loop.state.fold.view).keys(),
      ...comingEnds(loop.state.fold).map(({ mark }) => mark),
    ];
    const ages = await this.#parts.trashAges.advance(trashed, performance.now());
    const inUse = slugsInUse(loop.state);
    const held = await heldBlobs(blobs);
    const { wall: now, readings } = cautiousTime(this.#readings, {
      wall: Date.now(),
      mono: performance.now(),
    });
    this.#readings = readings;
    this.#trashTime = trashTime(trashDates(loop.state.fold.view), ages, now);
    this.#dueEnds = dueEnds(loop.state.fold, ages, now);
    const inReach = blobsInReach(loop.state.fold.view, this.#trashTime);
    const stacks =
      runtime.kind === 'docker' ? newestHeldImages(loop.state.fold.view, (id) => blobs.has(id)) : [];
    // Dynos start on these until the newest ones fit.
    const formers = loop.state.identity.docker?.awaitsRoom?.flatMap(({ former }) => former ?? []) ?? [];
    const gone = new Set(
      blobsToRemove({
        me: loop.state.self,
        held,
        inReach: new Set([...inReach, ...stacks, ...formers, ...imagesToReturnTo(loop.state.fold.view)]),
        successors: successorsOf(loop.state.fold.view, now - UNKNOWN_KEPT_MS),
        inUse,
        holders,
        budgetBytes,
        now,
      }),
    );
    for (const id of gone) await blobs.remove(id);
    await this.#collectOthers(this.#trashTime);
    await runtime.collect(inUse.union(new Set(formers)));
    const bytesOf = (list: readonly HeldBlob[]): number => list.reduce((sum, { bytes }) => sum + bytes, 0);
    const collected = {
      removed: gone.size,
      bytes: bytesOf(held.filter(({ id }) => gone.has(id))),
      kept: held.length - gone.size,
      keptBytes: bytesOf(held.filter(({ id }) => !gone.has(id))),
    };
    if (gone.size > 0) log.info(collected, 'garbage collected');
    return collected;
  }
}

async function heldBlobs(blobs: Blobs): Promise<readonly HeldBlob[]> {
  const held: HeldBlob[] = [];
  for (const id of blobs.list()) {
    const found = blobs.has(id) ? await unlessMissing(stat(blobs.path(id))) : null;
    if (found === null) await removeIfDamaged(blobs, id);
    else held.push({ id, bytes: found.size, since: found.mtimeMs });
  }
  return held;
}
