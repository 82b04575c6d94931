import { isAlive } from '../../../src/api/survival/live-copy.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { AppId, OpId, PeerId, VolumeId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { VolumeHold, Volume } from '../../../src/ledger/volumes/volume-types.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { VolumeRef } from '../../../src/interfaces/volumes.ts';
import { writerOf } from '../../../src/ledger/volumes/holders.ts';
import type { MirrorMoves } from '../../../src/interfaces/mirrors.ts';
import { peerRef } from '../../../src/api/peer-names.ts';
import { schedulesOf } from '../../../src/ledger/protection/opt-outs.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { within } from '../../lib/waiting/within.ts';
import { mustNotBeAwaited } from '../../../src/ledger/volumes/hold-rules.ts';

/** Covers draining requests, the 30 s between SIGTERM and SIGKILL, and a margin. */
const STOPPED_MS = 120_000;
const BACKUP_WAIT_MS = 3_600_000;
const REACHED_MS = 15_000;

export type VolumeWorkParts = {
  readonly localPeer: LocalPeer;
  readonly mirrors: MirrorMoves;
  /** Whether a local dyno may still write to the volume. */
  readonly isUsed: (volume: VolumeId) => boolean;
  /** A local one-off dyno that uses the volume, or null. */
  readonly oneOffWith: (
    volume: VolumeId,
    mayWait: boolean,
  ) => { readonly app: AppId; readonly name: string } | null;
  /** See `VolumeUsers.outwait`. */
  readonly outwaitJobs: (volumes: readonly VolumeId[], say: (doing: string) => void) => Promise<Disposable>;
  readonly closing: AbortSignal;
};

/** Coordinates operations on this peer's volumes: allows one per volume at a time, stops dynos, and tracks progress. */
export class VolumeWork {
  /** Volumes with an operation in progress. `keepVolumes` skips them. */
  readonly busy = new Set<VolumeId>();
  readonly #parts: VolumeWorkParts;
  readonly #onDone: () => void;
  readonly #running = new Map<VolumeId, { readonly key: string; readonly done: Promise<unknown> }>();
  readonly #doing = new Map<VolumeId, string>();

  /** @param onDone is called after each operation, so that `keepVolumes` finishes any cleanup */
  constructor(parts: VolumeWorkParts, onDone: () => void) {
    this.#parts = parts;
    this.#onDone = onDone;
  }

  /** The progress text of the volume's current operation, or null. */
  doing(volume: VolumeId): string | null {
    return this.#doing.get(volume) ?? null;
  }

  say(volume: VolumeId, doing: string | null): void {
    if (doing === null) this.#doing.delete(volume);
    else this.#doing.set(volume, doing);
  }

  /**
   * Runs one operation per volume at a time. A concurrent call with the same `key` shares the result; any other throws
   * `conflict`. Nobody can foresee the policy's backups, so a call waits for those.
   */
  async alone<T>(ref: VolumeRef, key: string, work: () => Promise<T>): Promise<T> {
    if (key !== 'arrive') mustNotBeAwaited(this.must(ref));
    const earlier = this.#running.get(ref.volume);
    if (earlier?.key === 'backup' && this.#hasInheritedBackups(ref)) {
      const late = (): Error =>
        new PlatformError('timeout', 'A backup of the volume has not finished', {
          hint: 'See `kith backups`',
        });
      await within(Promise.allSettled([earlier.done]), BACKUP_WAIT_MS, late);
    }
    const running = this.#running.get(ref.volume);
    if (running?.key === key) return (await running.done) as T;
    const { name } = this.must(ref).volume;
    if (running !== undefined) {
      throw new PlatformError('conflict', `Cannot copy volume "${name}": it is already being copied`, {
        hint: `Try again when \`kith volumes:info ${name} -a APP\` shows that the copy has finished`,
      });
    }
    this.busy.add(ref.volume);
    const done = work();
    this.#running.set(ref.volume, { key, done });
    try {
      return await done;
    } finally {
      this.#running.delete(ref.volume);
      this.say(ref.volume, null);
      this.busy.delete(ref.volume);
      // Clean up any unreleased hold or obsolete copy.
      this.#onDone();
    }
  }

  /**
   * Keeps the volume's dynos stopped while `work` runs. `work` receives the id of the hold, which `volume.move`
   * requires. Waits for jobs first. Throws `conflict` if another one-off dyno uses the volume: placement does not stop
   * those, and a copy should not kill a user's shell.
   */
  held<T>(ref: VolumeRef, why: VolumeHold, work: (volume: Volume, hold: OpId) => Promise<T>): Promise<T> {
    return this.heldTogether([ref], why, (holdOf) => work(this.must(ref).volume, holdOf(ref)));
  }

  /** Like `held`. The dynos of all volumes stop at the same time. */
  async heldTogether<T>(
    refs: readonly VolumeRef[],
    why: VolumeHold,
    work: (holdOf: (ref: VolumeRef) => OpId) => Promise<T>,
  ): Promise<T> {
    const { localPeer } = this.#parts;
    const holds = new Map<VolumeId, OpId | undefined>();
    const holdOf = ({ volume }: VolumeRef): OpId => {
      const hold = holds.get(volume);
      if (hold === undefined) throw new Error('The volume.hold command succeeded without writing an op');
      return hold;
    };
    using _ = await this.withoutJobs(refs);
    for (const ref of refs) this.mustHaveNoOneOff(ref);
    try {
      for (const ref of refs) {
        const [hold] = await localPeer.command(
          { type: 'volume.hold', ...ref, by: localPeer.self, why },
          BY_KITH,
        );
        holds.set(ref.volume, hold);
      }
      await Promise.all(refs.map((ref) => this.#untilStill(ref, why, holdOf(ref))));
      return await work(holdOf);
    } finally {
      for (const ref of refs) if (holds.has(ref.volume)) await this.#release(ref);
    }
  }

  /** Waits for the jobs on these volumes while their other dynos run. No job starts until the result is disposed. */
  withoutJobs(refs: readonly VolumeRef[]): Promise<Disposable> {
    const volumes = refs.map(({ volume }) => volume);
    return this.#parts.outwaitJobs(volumes, (doing) => {
      for (const volume of volumes) this.say(volume, doing);
    });
  }

  /**
   * @param mayWait leaves out the dynos that `withoutJobs` waits for
   * @throws PlatformError `conflict`
   */
  mustHaveNoOneOff(ref: VolumeRef, mayWait: boolean = false): void {
    const { localPeer, oneOffWith } = this.#parts;
    const oneOff = oneOffWith(ref.volume, mayWait);
    if (oneOff !== null) {
      const { name } = this.must(ref).volume;
      const user = oneOff.app === ref.app ? undefined : localPeer.view().apps.get(oneOff.app)?.name;
      const of = user === undefined ? '' : ` of "${user}"`;
      throw new PlatformError(
        'conflict',
        `Cannot copy volume "${name}": the one-off dyno ${oneOff.name}${of} is using it`,
        {
          hint: `Wait for the dyno to exit, or stop it with \`kith ps:stop ${oneOff.name} -a ${user ?? 'APP'}\``,
        },
      );
    }
  }

  /** A follower or mirror in sync could take over during a split, and write after the files were copied. */
  async #untilStill(ref: VolumeRef, why: VolumeHold, hold: OpId): Promise<void> {
    const { isUsed, mirrors } = this.#parts;
    const { app, volume } = this.must(ref);
    this.say(ref.volume, 'stopping its dynos');
    if (why !== 'backup' && !(await mirrors.barFailover(ref.volume, hold))) {
      throw new PlatformError(
        'unavailable',
        `Cannot ${why} volume "${volume.name}": too few hosts confirmed that its live copy has not taken over`,
        {
          hint: `See \`kith peers\`. If they are dead, run \`kith volumes:replicate ${volume.name} --failover manual -a ${app.name}\``,
        },
      );
    }
    const isStill = (): boolean => !isUsed(volume.id) && this.must(ref).volume.roles?.isInSync !== true;
    await this.until(STOPPED_MS, isStill, {
      what: `Cannot copy volume "${volume.name}": its dynos did not stop`,
      hint: `See \`kith ps -a ${app.name}\` and \`kith logs -a ${app.name}\``,
    });
  }

  #hasInheritedBackups(ref: VolumeRef): boolean {
    const subject = { type: 'volume', app: ref.app, name: this.must(ref).volume.name } as const;
    return schedulesOf(this.#parts.localPeer.view(), subject).some(({ isInherited }) => isInherited === true);
  }

  async #release(ref: VolumeRef): Promise<void> {
    const { localPeer } = this.#parts;
    const volume = localPeer.view().apps.get(ref.app)?.volumes.get(ref.volume);
    if (volume?.ready === true && writerOf(volume) === localPeer.self && volume.hold !== null)
      await localPeer.command({ type: 'volume.hold', ...ref, by: localPeer.self, why: null }, BY_KITH);
  }

  /** @throws PlatformError `timeout` */
  async until(
    ms: number,
    test: () => boolean,
    late: { readonly what: string; readonly hint: string },
  ): Promise<void> {
    const { localPeer, closing } = this.#parts;
    if (await localPeer.when(test, { withinMs: ms, signal: closing })) return;
    throw new PlatformError('timeout', late.what, { hint: late.hint });
  }

  must({ app: appId, volume: id }: VolumeRef): { readonly app: App; readonly volume: Volume } {
    const app = this.#parts.localPeer.view().apps.get(appId);
    const volume = app?.volumes.get(id);
    if (app !== undefined && volume !== undefined) return { app, volume };
    throw notFound('volume', "Couldn't find that volume.");
  }

  /** Waits until `peer` is known to be alive, which takes a moment after this agent starts. */
  async reached(peer: PeerId, what: string): Promise<void> {
    const { localPeer } = this.#parts;
    await this.until(REACHED_MS, () => isAlive(localPeer.peers(), peer), {
      what: `${what}: its host cannot reach "${peerRef(localPeer.view(), peer).name}"`,
      hint: 'See `kith peers`',
    });
  }
}
