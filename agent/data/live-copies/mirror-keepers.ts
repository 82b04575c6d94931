import { randomBytes } from 'node:crypto';
import { remembered } from '../../../src/lib/collections/remembered.ts';
import type { View } from '../../../src/ledger/view.ts';
import type { DynoId, VolumeId } from '../../../src/ids.ts';
import type { MirrorEngine } from '../../../src/interfaces/mirrors.ts';
import type { Store } from '../../../src/interfaces/store.ts';
import { holdersOf, mirrorOf } from '../../../src/ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../../src/ledger/volumes/tied-volumes.ts';
import { takeOver } from '../../../src/data/live-copies/held-mirrors.ts';
import { mirroredIn } from '../../../src/data/live-copies/plan-feeds.ts';
import { mirrorWorldOf } from '../../../src/peer/mirror-world.ts';
import type { PeerState } from '../../../src/peer/state.ts';
import { confirmedOf } from '../../../src/data/roles/confirmed.ts';
import { restoreMirror, waitFact } from '../../../src/data/roles/live-copies/mirror-state.ts';
import type {
  MirrorEffect,
  MirrorState,
  MirrorWorld,
} from '../../../src/data/roles/live-copies/mirror-state.ts';
import { signsOf } from '../../../src/data/roles/live-copies/rest.ts';
import { stepMirror } from '../../../src/data/roles/live-copies/step-mirror.ts';
import { RESEND_MS } from '../../../src/data/roles/timing.ts';
import type { Heard } from '../../../src/data/roles/voting.ts';
import { Voters, type VotersParts } from '../lib/roles/voters.ts';
import { VotesKeeper } from '../lib/roles/votes-keeper.ts';
import type { Feeds } from './feeds.ts';
import { mirrorService } from './mirror-service.ts';
import type { RollbackGuard } from './rollback-guard.ts';
import { dequal } from 'dequal';
import { leaseKeyOf, type Mount } from '../../../src/dynos/leases/volume-lease.ts';
import type { Stance } from '../../../src/data/live-copies/stance.ts';
import type { PeerEvent } from '../../../src/peer/events.ts';
import type { KeepOrder } from '../../../src/interfaces/unkept-files.ts';
import type { MirrorFact } from '../../../src/lib/reports/mirror.ts';
import { stanceOf, stanceWhileStoring } from '../../../src/data/roles/live-copies/fencing.ts';

export type MirrorKeeper = VotesKeeper<MirrorState, Heard, MirrorWorld, MirrorEffect>;

export type MirrorKeepersParts = VotersParts & {
  readonly store: Pick<Store, 'getRecord' | 'putRecord'>;
  readonly state: () => PeerState;
  readonly engine: MirrorEngine;
  readonly uptime: () => number;
  readonly dispatch: (event: PeerEvent) => void;
  /** What the file of a dyno's guard says. */
  readonly guardEnd: (dyno: DynoId) => number;
  /** The orders that will give a dyno's files to volumes on this host. The list is replaced at each change. */
  readonly keepOrders?: () => readonly KeepOrder[];
};

const mirroredById = remembered(
  (apps: View['apps']) => new Map(mirroredIn(apps).map((owned) => [owned.volume.id, owned])),
);

/** The shell of `stepMirror`, for each volume in which this peer has a seat or a vote. */
export class MirrorKeepers {
  readonly #parts: MirrorKeepersParts;
  readonly #guard: RollbackGuard;
  readonly #feeds: Feeds;
  readonly #voters: Voters<MirrorKeeper>;

  constructor(parts: MirrorKeepersParts, feeds: Feeds, guard: RollbackGuard) {
    this.#guard = guard;
    this.#parts = parts;
    this.#feeds = feeds;
    this.#voters = new Voters(parts);
  }

  start(): void {
    const { self, fold } = this.#parts.state();
    for (const { volume } of mirroredIn(fold.view.apps)) {
      if (volume.mirror?.roles?.witness === self || holdersOf(volume).some(({ peer }) => peer === self))
        this.of(volume.id);
    }
  }

  tick(): void {
    this.#voters.tick();
  }

  /** Undefined if the volume has no mirror, or has moved since `base`. */
  of(volume: VolumeId, base?: string): MirrorKeeper | undefined {
    const current = this.#find(volume)?.volume.mirror?.base;
    if (current === undefined || current !== (base ?? current)) return undefined;
    const key = `votes/${volume}/${current}/mirror`;
    return this.#voters.of(key, () => this.#create(key, volume, current));
  }

  /** What the roles add to this peer's report on its mirror. */
  factOf(id: VolumeId): Partial<MirrorFact> {
    const volume = this.#find(id)?.volume;
    if (volume === undefined || mirrorOf(volume)?.peer !== this.#parts.localPeer.self) return {};
    const state = this.of(id)?.state;
    if (state == null) return {};
    const hasLostRounds = this.#guard.heldPosition(id, volume.place.peer) < confirmedOf(state);
    return { ...waitFact(state), ...(hasLostRounds && { hasLostRounds }) };
  }

  /** A guard that has missed the first lease would never kill its dyno. */
  #mustHaveToldGuards(mount: Mount): void {
    const { state, guardEnd } = this.#parts;
    for (const [dyno, { leases, until }] of state().guards) {
      if (leases.includes(leaseKeyOf(mount)) && (until === Infinity || guardEnd(dyno) !== Math.floor(until)))
        throw new Error(`Cannot tell the guard of dyno ${dyno} when its lease ends`);
    }
  }

  #find(id: VolumeId): OwnedVolume | undefined {
    return mirroredById(this.#parts.localPeer.view().apps).get(id);
  }

  #create(key: string, volume: VolumeId, base: string): MirrorKeeper {
    const { store, state, engine, uptime, dispatch, closing, log } = this.#parts;
    const current = (): OwnedVolume | null => {
      const found = this.#find(volume);
      return found?.volume.mirror?.base === base && !closing.aborted ? found : null;
    };
    const writer = current()?.volume.place.peer ?? state().self;
    this.#parts.tasks.run(
      'read the count of a mirror',
      async () => void (await this.#guard.readHeld(volume, writer)),
    );
    const shell = {
      canPersist: true,
      newCopy: () => randomBytes(8).toString('hex'),
      fedAgeMs: (copy: string) => this.#feeds.find(copy)?.ageMs ?? null,
      fedPosition: (copy: string) => this.#guard.fedPosition(copy),
      heldPosition: () => this.#guard.heldPosition(volume, writer),
      isBehind: (source: string) => this.#guard.isBehind(source),
      guardEnd: this.#parts.guardEnd,
      held: () => engine.held(),
    };
    const isUnfilled = (): boolean =>
      this.#parts.keepOrders?.().some(({ parts }) => parts.some((part) => part.volume === volume)) === true;
    let reported: Stance | null = null;
    const report = (stance: Stance): void => {
      if (!dequal(stance, reported)) dispatch({ tag: 'stance', volume, base, stance });
      reported = stance;
    };
    return new VotesKeeper({
      key,
      store,
      restore: restoreMirror,
      step: stepMirror,
      signsOf,
      world() {
        const found = current();
        if (found === null) return null;
        const world = mirrorWorldOf(state(), found, { ...shell, now: performance.now(), uptime: uptime() });
        return isUnfilled() ? { ...world, isStopping: true } : world;
      },
      perform: (effect) => {
        const found = current();
        if (found !== null) this.#perform(found, base, effect);
      },
      beforeStore: (before, next) => {
        const stance = stanceWhileStoring(before, next);
        report(stance);
        if (stance.isUntold === true) this.#mustHaveToldGuards({ volume, copy: stance.roles.primary.copy });
      },
      afterStore: (next) => report(stanceOf(next)),
      follow: () => RESEND_MS,
      log: log.child({ volume }),
    });
  }

  #perform(owned: OwnedVolume, base: string, effect: MirrorEffect): void {
    const { localPeer, engine, log } = this.#parts;
    const about = { app: owned.app.id, volume: owned.volume.id, base };
    if (effect.tag === 'send')
      return this.#voters.send(effect.to, mirrorService, { do: 'vote', ...about, message: effect.message });
    if (effect.tag === 'publish')
      return this.#voters.write({ type: 'volume.mirror-roles', ...about, roles: effect.roles });
    // Any reader first applies the journal. That also starts an idle holder's file thread ahead of the takeover.
    if (effect.tag === 'apply')
      return this.#parts.tasks.run('apply the journal of a mirror', () =>
        engine
          .holdStill(about.volume, () => Promise.resolve())
          .catch((err: unknown) =>
            log.warn({ volume: about.volume, err }, 'failed to apply the journal of a mirror'),
          ),
      );
    if (effect.tag === 'keep')
      return this.#parts.tasks.run('keep a newer mirror', () =>
        this.#guard.keepNewer(about.volume, owned.volume.place.copy),
      );
    const here = { self: localPeer.self, held: engine.held(), now: Date.now() };
    this.#voters.write(takeOver(localPeer.view(), owned, here, 'failover'));
  }
}
