import { randomBytes } from 'node:crypto';
import type { VolumeId } from '../../src/ids.ts';
import type { MirrorEngine } from '../../src/interfaces/mirrors.ts';
import type { Store } from '../../src/interfaces/store.ts';
import { holdersOf, mirrorOf } from '../../src/ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../src/ledger/volumes/tied-volumes.ts';
import { takeOver } from '../../src/mirrors/held-mirrors.ts';
import { mirroredIn } from '../../src/mirrors/plan-feeds.ts';
import { mirrorWorldOf } from '../../src/peer/mirror-world.ts';
import type { PeerState } from '../../src/peer/state.ts';
import { confirmedOf } from '../../src/roles/confirmed.ts';
import { restoreMirror } from '../../src/roles/mirrors/mirror-state.ts';
import type { MirrorEffect, MirrorState, MirrorWorld } from '../../src/roles/mirrors/mirror-state.ts';
import { stepMirror } from '../../src/roles/mirrors/step-mirror.ts';
import { RESEND_MS } from '../../src/roles/timing.ts';
import type { Heard } from '../../src/roles/voting.ts';
import { Voters, type VotersParts } from '../lib/roles/voters.ts';
import { VotesKeeper } from '../lib/roles/votes-keeper.ts';
import type { Feeds } from './feeds.ts';
import { mirrorService } from './mirror-service.ts';
import type { RollbackGuard } from './rollback-guard.ts';

export type MirrorKeeper = VotesKeeper<MirrorState, Heard, MirrorWorld, MirrorEffect>;

export type MirrorKeepersParts = VotersParts & {
  readonly store: Pick<Store, 'getRecord' | 'putRecord'>;
  readonly state: () => PeerState;
  readonly engine: MirrorEngine;
};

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

  /** Whether this peer's mirror is below the position that the voters have confirmed. */
  hasLostRounds(id: VolumeId): boolean {
    const volume = this.#find(id)?.volume;
    if (volume === undefined || mirrorOf(volume)?.peer !== this.#parts.localPeer.self) return false;
    const state = this.of(id)?.state;
    return state != null && this.#guard.heldPosition(id, volume.place.peer) < confirmedOf(state);
  }

  #find(id: VolumeId): OwnedVolume | undefined {
    return mirroredIn(this.#parts.localPeer.view().apps).find(({ volume }) => volume.id === id);
  }

  #create(key: string, volume: VolumeId, base: string): MirrorKeeper {
    const { store, state, engine, closing, log } = this.#parts;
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
      held: () => engine.held(),
    };
    return new VotesKeeper({
      key,
      store,
      restore: restoreMirror,
      step: stepMirror,
      world() {
        const found = current();
        return found && mirrorWorldOf(state(), found, { ...shell, now: performance.now() });
      },
      perform: (effect) => {
        const found = current();
        if (found !== null) this.#perform(found, base, effect);
      },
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
    // Any reader first applies the journal.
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
