import { PlatformError } from '../../src/errors.ts';
import type { AppId, OpId, PeerId, VolumeId } from '../../src/ids.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import type { VolumeHold, Volume } from '../../src/ledger/volumes/volume-types.ts';
import type { LocalPeer, PeerStatus } from '../../src/interfaces/local-peer.ts';
import type { VolumeRef } from '../../src/interfaces/volumes.ts';

/** Covers draining requests, the 30 s between SIGTERM and SIGKILL, and a margin. */
const STOPPED_MS = 120_000;
const REACHED_MS = 15_000;
/** The author of commands that the agent issues itself. */
const SELF = { user: 'kith', request: null } as const;

export type VolumeWorkParts = {
  readonly localPeer: LocalPeer;
  /** Whether a local dyno may still write to the volume. */
  readonly isUsed: (volume: VolumeId) => boolean;
  /** A local one-off dyno that uses the volume, or null. */
  readonly oneOffWith: (volume: VolumeId) => { readonly app: AppId; readonly name: string } | null;
  /** Called after each operation, so that `VolumeKeeper` finishes any cleanup. */
  readonly keep: () => void;
  readonly closing: AbortSignal;
};

/** Coordinates operations on this peer's volumes: allows one per volume at a time, stops dynos, and tracks progress. */
export class VolumeWork {
  readonly #parts: VolumeWorkParts;
  /** Volumes with an operation in progress. `VolumeKeeper` skips them. */
  readonly #busy: Set<VolumeId>;
  readonly #running = new Map<VolumeId, { readonly key: string; readonly done: Promise<unknown> }>();
  readonly #doing = new Map<VolumeId, string>();

  constructor(parts: VolumeWorkParts, busy: Set<VolumeId>) {
    this.#parts = parts;
    this.#busy = busy;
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
   * `conflict`.
   */
  async alone<T>(ref: VolumeRef, key: string, work: () => Promise<T>): Promise<T> {
    const running = this.#running.get(ref.volume);
    if (running?.key === key) return (await running.done) as T;
    const { name } = this.must(ref).volume;
    if (running !== undefined) {
      throw new PlatformError('conflict', `Cannot copy volume "${name}": it is already being copied`, {
        hint: `Try again when \`kith volumes:info ${name} -a APP\` shows that the copy has finished`,
      });
    }
    this.#busy.add(ref.volume);
    const done = work();
    this.#running.set(ref.volume, { key, done });
    try {
      return await done;
    } finally {
      this.#running.delete(ref.volume);
      this.say(ref.volume, null);
      this.#busy.delete(ref.volume);
      // Clean up any unreleased hold or obsolete copy.
      this.#parts.keep();
    }
  }

  /**
   * Keeps the volume's dynos stopped while `work` runs. `work` receives the id of the hold, which `volume.move`
   * requires. Throws `conflict` if a one-off dyno uses the volume: placement does not stop those, and a copy should not
   * kill a user's shell.
   */
  async held<T>(
    ref: VolumeRef,
    why: VolumeHold,
    work: (volume: Volume, hold: OpId) => Promise<T>,
  ): Promise<T> {
    const { localPeer, isUsed, oneOffWith } = this.#parts;
    const oneOff = oneOffWith(ref.volume);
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
    const hold = { type: 'volume.hold', ...ref, by: localPeer.self } as const;
    const [heldBy] = await localPeer.command({ ...hold, why }, SELF);
    if (heldBy === undefined) throw new Error('The volume.hold command succeeded without writing an op');
    try {
      this.say(ref.volume, 'stopping its dynos');
      const { volume } = this.must(ref);
      // A follower in sync could take over during a split, and write after the files were copied.
      const isStill = (): boolean => !isUsed(volume.id) && this.must(ref).volume.roles?.isInSync !== true;
      await this.until(STOPPED_MS, isStill, {
        what: `Cannot copy volume "${volume.name}": its dynos did not stop`,
        hint: 'See `kith ps -a APP` and `kith logs -a APP`',
      });
      return await work(volume, heldBy);
    } finally {
      const volume = localPeer.view().apps.get(ref.app)?.volumes.get(ref.volume);
      if (volume?.place.peer === localPeer.self && volume.ready && volume.hold !== null) {
        await localPeer.command({ ...hold, why: null }, SELF);
      }
    }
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
    throw new PlatformError('not_found', "Couldn't find that volume.", { resource: 'volume' });
  }

  /** Waits until `peer` is known to be alive, which takes a moment after this agent starts. */
  async reached(peer: PeerId, what: string): Promise<void> {
    const status = (): PeerStatus | undefined =>
      this.#parts.localPeer.peers().find((each) => each.peer === peer);
    await this.until(REACHED_MS, () => status()?.verdict === 'alive', {
      what: `${what}: its peer cannot reach "${status()?.facts?.name ?? peer}"`,
      hint: 'See `kith peers`',
    });
  }
}
