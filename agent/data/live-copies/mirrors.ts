/*
 * A mirror is a volume's copy on a second host. The roles say where it is (src/data/roles/live-copies/step-mirror.ts), the
 * writer feeds it in rounds (feeds.ts), and agent/data/live-copy-engine carries the files. A move, a failover and a promotion
 * all end in a `volume.move` to the mirror's name, after which the holder takes it like any received copy.
 */
import { peerRef } from '../../../src/api/peer-names.ts';
import { backOffMs } from '../../../src/back-off.ts';
import { messageOf, notFound, PlatformError } from '../../../src/errors.ts';
import type { OpId, PeerId, VolumeId } from '../../../src/ids.ts';
import type {
  HeldMirror,
  MirrorMoves,
  MirrorPart,
  Mirrors,
  MirrorVerifier,
  MoveFeed,
} from '../../../src/interfaces/mirrors.ts';
import type { VolumeRef } from '../../../src/interfaces/volumes.ts';
import { mirrorOf, seedOf, writerOf } from '../../../src/ledger/volumes/holders.ts';
import { tiedVolumes, type OwnedVolume } from '../../../src/ledger/volumes/tied-volumes.ts';
import type { Volume } from '../../../src/ledger/volumes/volume-types.ts';
import {
  keepsNewerMirror,
  needOf,
  takeOver,
  volumesById,
} from '../../../src/data/live-copies/held-mirrors.ts';
import { areCountsFrozen, inheritsLineage, type Lineage } from '../../../src/data/live-copies/lineage.ts';
import { mirrorStatus } from '../../../src/lib/reports/mirror-status.ts';
import { afterFailedPrefetch } from '../../../src/peer/mirror-moves.ts';
import { isMadeFrom } from '../../../src/peer/work.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import { rollbackError, tellCounts } from './feed-counts.ts';
import { RollbackGuard } from './rollback-guard.ts';
import { Feeds } from './feeds.ts';
import type { LostFolders } from './lost-folders.ts';
import { MirrorKeepers, type MirrorKeepersParts } from './mirror-keepers.ts';
import {
  lineageShape,
  mirrorService,
  UNEXPECTED,
  type MirrorRequest,
  type FeedCount,
} from './mirror-service.ts';
import { MirrorUpkeep, type MirrorUpkeepParts } from './mirror-upkeep.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { wasReplacedWithCopy } from '../../../src/ledger/volumes/lost-volume.ts';
import type { CommandOf } from '../../../src/ledger/command.ts';
import { isAlive } from '../../../src/api/survival/live-copy.ts';
import { hasMissedProbe } from '../../../src/hosts/membership/missed-probe.ts';
import { forcedWaitMs } from '../../../src/peer/leases/forced-wait.ts';
import { stillRunning } from '../../../src/data/live-copies/still-running.ts';

/** A slug or the stored rounds of a mirror can be large. */
const WORK_MS = 3_600_000;
/** The first round after a start looks at every name, which can take hours. A round fails by itself if it stalls. */
const ROUND_MS = 14 * 24 * 3_600_000;
const VOTE_MS = 15_000;
const PREPARE_AGAIN = { firstMs: 1_000, maxMs: 30_000 };

type Parts = MirrorKeepersParts &
  MirrorUpkeepParts & {
    readonly setAside: (volume: VolumeId) => Promise<void>;
    readonly admits: (from: PeerId, part: Omit<MirrorPart, 'copy'>) => boolean;
    readonly stopping: AbortSignal;
    readonly countsDir: string;
    readonly lostFolders: LostFolders;
  };

export class AgentMirrors implements Mirrors, MirrorMoves {
  readonly #parts: Parts;
  readonly #guard: RollbackGuard;
  readonly #feeds: Feeds;
  readonly #keepers: MirrorKeepers;
  readonly #upkeep: MirrorUpkeep;
  #seen: readonly unknown[] = [];

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#guard = new RollbackGuard({
      ...parts,
      dir: parts.countsDir,
      self: parts.localPeer.self,
      inherits: (id) => {
        const volume = this.#find(id);
        return volume !== null && inheritsLineage(volume);
      },
      isFrozen: ({ volume: id, source }) => {
        const volume = this.#find(id);
        return volume === null || areCountsFrozen(volume, source);
      },
      tell: (to, counts, signal) => tellCounts(parts.mesh, to, counts, signal),
    });
    this.#feeds = new Feeds({ ...parts, engine: this.#guard });
    this.#keepers = new MirrorKeepers(parts, this.#feeds, this.#guard);
    this.#upkeep = new MirrorUpkeep(
      { ...parts, engine: { ...parts.engine, drop: (id) => this.#giveUp(id) } },
      this.#feeds,
      this.#keepers,
    );
  }

  serve(): void {
    serve(this.#parts.mesh, mirrorService, (request, from) => this.#answer(request, from));
  }

  start(): void {
    this.#upkeep.start();
  }

  /** Called after each change of state. */
  follow(): void {
    const { fold, stopping, verdictChanges, facts, own } = this.#parts.state();
    const from = [fold.view, stopping, verdictChanges, facts, own, this.#parts.keepOrders?.()];
    if (isMadeFrom(this.#seen, from)) return;
    if (!isMadeFrom(this.#seen.slice(0, 2), from.slice(0, 2))) {
      this.#feeds.follow();
      this.#keepers.start();
    }
    this.#seen = from;
    this.#keepers.tick();
  }

  async refresh({ app, volume }: VolumeRef, signal: AbortSignal): Promise<void> {
    await this.#ask(writerOf(this.#must({ app, volume }).volume), { do: 'refresh', app, volume }, signal);
  }

  async mend({ app, volume }: VolumeRef, signal: AbortSignal): Promise<void> {
    await this.#ask(writerOf(this.#must({ app, volume }).volume), { do: 'mend', app, volume }, signal);
  }

  async verify({ app, volume }: VolumeRef): Promise<number> {
    const writer = writerOf(this.#must({ app, volume }).volume);
    return Number(await this.#ask(writer, { do: 'verify', app, volume }, this.#parts.closing));
  }

  async wishAt(peer: PeerId, { app, volume, wish, after = null }: CommandOf<'volume.mirror'>): Promise<void> {
    const signal = AbortSignal.any([this.#parts.closing, AbortSignal.timeout(VOTE_MS)]);
    await this.#ask(peer, { do: 'wish', app, volume, wish, after }, signal);
  }

  verifierOf(copy: string): MirrorVerifier | undefined {
    return this.#parts.engine.verifierOf(copy);
  }

  async promote(ref: VolumeRef): Promise<void> {
    const { localPeer, closing } = this.#parts;
    const before = this.#must(ref).volume;
    const holder = (mirrorStatus(localPeer.peers(), before) ?? seedOf(before))?.peer;
    if (holder === undefined) throw this.#failure(ref, 'it has no live copy');
    await this.#ask(holder, { do: 'promote', app: ref.app, volume: ref.volume }, closing);
    const isReady = (): boolean =>
      writerOf(this.#must(ref).volume) === holder &&
      tiedVolumes(localPeer.view(), this.#must(ref)).every(
        ({ volume }) => volume.ready || writerOf(volume) !== holder,
      );
    // A holder that finds its mirror damaged gives the volume back.
    const isBack = ({ volume }: OwnedVolume): boolean =>
      volume.mirror?.base !== before.mirror?.base && writerOf(volume) !== holder;
    const isOver = (): boolean =>
      isReady() ||
      isBack(this.#must(ref)) ||
      !(isAlive(localPeer.peers(), holder) || hasMissedProbe(localPeer.peers(), holder));
    await localPeer.when(isOver, { withinMs: WORK_MS, signal: closing });
    if (isBack(this.#must(ref))) throw this.#failure(ref, 'its live copy is damaged');
    if (!isReady()) throw this.#failure(ref, 'the host of its live copy has not confirmed that it took over');
  }

  async untilWriterStopped(ref: VolumeRef, volumes: readonly VolumeId[] = [ref.volume]): Promise<Disposable> {
    const { localPeer, state, uptime, closing } = this.#parts;
    const owned = this.#must(ref);
    const writer = writerOf(owned.volume);
    using held = new DisposableStack();
    if (writer === localPeer.self) return held;
    const { name } = peerRef(localPeer.view(), writer);
    const isBack = (): boolean => isAlive(localPeer.peers(), writer);
    const { outcome: stop } = held.use(await localPeer.oldHosts.stop(writer, volumes));
    const withinMs = forcedWaitMs(state(), owned, { stop, now: performance.now(), uptime: uptime() });
    if (withinMs === Infinity) throw stillRunning(`volume "${owned.volume.name}"`, name);
    if (withinMs > 0 && (await localPeer.when(isBack, { withinMs, signal: closing })))
      throw new PlatformError('conflict', `Cannot recover volume "${owned.volume.name}": "${name}" is back`);
    closing.throwIfAborted();
    return held.move();
  }

  feed(to: PeerId, parts: readonly MirrorPart[]): MoveFeed {
    return this.#feeds.forMove({ to, parts });
  }

  async prepare({ app, volume }: VolumeRef, to: PeerId): Promise<void> {
    const { closing, stopping, state, log } = this.#parts;
    for (let attempt = 1; ; attempt += 1) {
      try {
        await this.#ask(to, { do: 'prepare', app, volume }, closing);
        break;
      } catch (err) {
        log.info({ volume, peer: to, err }, 'failed to prefetch slugs for a move');
        const owned = this.#must({ app, volume });
        const next = afterFailedPrefetch(state(), owned, { to, attempt, isToldToStop: stopping.aborted });
        if (next === 'move') break;
        if (next === 'refuse' || closing.aborted)
          throw unprepared(owned, peerRef(state().fold.view, to).name, err);
      }
      await pause(backOffMs(PREPARE_AGAIN, attempt, Math.random()), AbortSignal.any([closing, stopping]));
    }
  }

  async barFailover(volume: VolumeId, hold: OpId): Promise<boolean> {
    const keeper = this.#keepers.of(volume);
    const isSafe = (): boolean => keeper?.state?.safeUnder === hold || this.#keepers.of(volume) === undefined;
    return (await keeper?.when(isSafe, { withinMs: VOTE_MS, signal: this.#parts.closing })) ?? true;
  }

  async #ask(peer: PeerId, request: MirrorRequest, signal: AbortSignal): Promise<unknown> {
    const { localPeer, mesh } = this.#parts;
    if (peer === localPeer.self) return this.#answer(request, peer);
    return askPeer(mesh, peer, mirrorService, request, {
      withinMs: ['refresh', 'mend', 'verify'].includes(request.do) ? ROUND_MS : WORK_MS,
      host: peerRef(localPeer.view(), peer).name,
      signal: AbortSignal.any([signal]),
    });
  }

  async #answer(request: MirrorRequest, from: PeerId): Promise<unknown> {
    if (request.do === 'vote')
      return this.#keepers
        .of(request.volume, request.base)
        ?.dispatch({ tag: 'message', from, message: request.message });
    if (request.do === 'count') {
      // Only the current writer's lineage may cause a mirror to be set aside.
      if (request.counts.some((each) => each.lineage !== undefined && !this.#parts.admits(from, each)))
        return UNEXPECTED;
      const volume = await this.#guard.findRollback(from, request.counts);
      if (volume === null) return undefined;
      throw rollbackError(this.#parts.localPeer.view(), from, volume);
    }
    if (request.do === 'wish') {
      const { do: _, ...fields } = request;
      return this.#parts.localPeer.command({ type: 'volume.mirror', ...fields }, BY_KITH);
    }
    if (request.do === 'reached') return this.#mustHaveReached(request, from);
    if (request.do === 'promote') return this.#promoteHere(request);
    if (request.do === 'mend') return (await this.#mustVerifier(request)).mendCopy();
    if (request.do === 'verify')
      return (await this.#mustVerifier(request)).start().finally(() => this.#upkeep.wake());
    if (request.do === 'refresh') return this.#refreshHere(request);
    await Promise.all(this.#upkeep.slotsOf(this.#must(request)).map((slot) => this.#parts.prepare(slot)));
    return undefined;
  }

  /** Deletes a replaced mirror, or keeps it if it has writes that the volume lacks. */
  async #giveUp(id: VolumeId): Promise<void> {
    const { localPeer, engine, setAside, log } = this.#parts;
    const find = (): HeldMirror | undefined => engine.held().find((each) => each.volume === id);
    const volume = this.#find(id);
    if (wasReplacedWithCopy(this.#parts.state().fold, id)) return setAside(id);
    if (volume === null || !keepsNewerMirror(volume)) return engine.drop(id);
    let isAhead: boolean;
    try {
      isAhead = await this.#isAheadOf(volume, find()?.instant?.source);
    } catch (err) {
      isAhead = err instanceof PlatformError && err.code === 'conflict';
      if (!isAhead) return log.debug({ volume: id, err }, 'failed to compare a replaced mirror');
    }
    const held = find();
    if (held !== undefined && needOf(localPeer.view(), localPeer.peers(), localPeer.self, held) !== 'needed')
      await (isAhead ? setAside(id) : engine.drop(id));
  }

  /** @param source of the instant of this peer's mirror */
  async #isAheadOf({ id, place }: Volume, source: string | undefined): Promise<boolean> {
    const { localPeer, closing } = this.#parts;
    // A volume that came here without using the mirror came from a backup.
    if (place.peer === localPeer.self || this.#guard.isBehind(source ?? '')) return true;
    if (await this.#guard.isUncounted(id)) return true;
    const count = source === place.copy ? await this.#guard.readHeld(id, place.peer) : 0;
    const signal = AbortSignal.any([closing, AbortSignal.timeout(VOTE_MS)]);
    const reply = await this.#ask(
      place.peer,
      { do: 'reached', volume: id, source: place.copy, count },
      signal,
    );
    const lineage = lineageShape.safeParse(reply).data;
    return lineage !== undefined && this.#guard.lineages.isAhead(id, lineage);
  }

  async #mustHaveReached({ volume, source, count }: FeedCount, to: PeerId): Promise<Lineage> {
    const { localPeer } = this.#parts;
    const found = this.#find(volume);
    if (found?.place.copy !== source || !found.ready)
      throw new PlatformError('unavailable', 'The volume has moved');
    const lineage = await this.#guard.lineages.show({ volume, source, to });
    if (await this.#guard.hasReached({ volume, source, to }, count)) return lineage;
    throw rollbackError(localPeer.view(), localPeer.self, volume);
  }

  async #refreshHere(ref: VolumeRef): Promise<void> {
    const feed = this.#feeds.find(mirrorOf(this.#must(ref).volume)?.copy);
    if (feed === undefined) throw this.#failure(ref, 'it has no live copy');
    await feed.round(false);
  }

  async #mustVerifier(ref: VolumeRef): Promise<MirrorVerifier> {
    // A round fails once if it meets damage.
    await this.#refreshHere(ref).catch(() => this.#refreshHere(ref));
    const verifier = this.verifierOf(mirrorOf(this.#must(ref).volume)?.copy ?? '');
    if (verifier === undefined) throw this.#failure(ref, 'its host is not connected');
    return verifier;
  }

  async #promoteHere(ref: VolumeRef): Promise<void> {
    const { localPeer } = this.#parts;
    // Nobody could start the old dynos again, so they stop only for a copy that can take over.
    const volumes = this.#forcedTakeover(ref)?.parts.map(({ volume }) => volume);
    using _ = await this.untilWriterStopped(ref, volumes);
    const command = this.#forcedTakeover(ref);
    if (command !== null) await localPeer.command(command, BY_KITH);
  }

  /** Null if this host has the volume already. */
  #forcedTakeover(ref: VolumeRef): CommandOf<'volume.handOver'> | null {
    const { localPeer } = this.#parts;
    const owned = this.#must(ref);
    if (writerOf(owned.volume) === localPeer.self) return null;
    const command = takeOver(
      localPeer.view(),
      owned,
      { self: localPeer.self, held: this.#upkeep.usable(), now: Date.now() },
      'forced',
    );
    if (!command.parts.some(({ volume }) => volume === ref.volume))
      throw this.#failure(ref, 'its live copy is not complete');
    return command;
  }

  #find(id: VolumeId): Volume | null {
    return volumesById(this.#parts.localPeer.view().apps).get(id) ?? null;
  }

  #must(ref: VolumeRef): OwnedVolume {
    const app = this.#parts.localPeer.view().apps.get(ref.app);
    const volume = app?.volumes.get(ref.volume);
    if (app !== undefined && volume !== undefined) return { app, volume };
    throw notFound('volume', "Couldn't find that volume.");
  }

  #failure(ref: VolumeRef, reason: string): PlatformError {
    const { app, volume } = this.#must(ref);
    return new PlatformError('conflict', `Cannot use the live copy of volume "${volume.name}": ${reason}`, {
      hint: `See \`kith volumes:info ${volume.name} -a ${app.name}\``,
    });
  }
}

function unprepared({ volume }: OwnedVolume, host: string, cause: unknown): PlatformError {
  const reason = messageOf(cause);
  return new PlatformError(
    'unavailable',
    `Cannot move volume "${volume.name}": "${host}" cannot get the app's slug. ${reason}`,
    {
      hint: `The app still runs on the old host. See the agent's log on "${host}", then try again. To move anyway, first scale the app's dynos to 0`,
      cause,
    },
  );
}
