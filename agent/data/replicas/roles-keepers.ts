import { randomBytes } from 'node:crypto';
import { REPLICATION_TYPE } from '../../../src/lib/databases/takes-orders.ts';
import type { AppId, DynoId, ProcessType } from '../../../src/ids.ts';
import type { ReplicaDriver } from '../../../src/interfaces/replicas.ts';
import type { VolumeRef } from '../../../src/interfaces/volumes.ts';
import { replicatedIn, rolesWorldOf, type Replicated } from '../../../src/peer/roles-world.ts';
import type { PeerState } from '../../../src/peer/state.ts';
import { isMadeFrom } from '../../../src/peer/work.ts';
import type { RolesEffect } from '../../../src/data/roles/roles-state.ts';
import { RolesKeeper, type RolesKeeperParts } from './roles-keeper.ts';
import { rolesService } from './roles-service.ts';
import { Voters, type VotersParts } from '../lib/roles/voters.ts';
import { writerOf } from '../../../src/ledger/volumes/holders.ts';

export type RolesKeepersParts = VotersParts &
  Pick<RolesKeeperParts, 'store' | 'report'> & {
    readonly state: () => PeerState;
    readonly openDriver: (found: Replicated, dyno: DynoId) => ReplicaDriver | null;
  };

/** Runs a `RolesKeeper` for each volume in which this peer has a seat or a vote, and performs their effects. */
export class RolesKeepers {
  readonly #parts: RolesKeepersParts;
  readonly #voters: Voters<RolesKeeper>;
  #seen: readonly unknown[] = [];

  constructor(parts: RolesKeepersParts) {
    this.#parts = parts;
    this.#voters = new Voters(parts);
  }

  /** Called after each change of state. */
  follow(): void {
    const { self, fold, facts, dynos, verdictChanges, draining } = this.#parts.state();
    for (const found of replicatedIn(fold.view.apps)) {
      const { roles } = found.volume;
      const isPrimary = writerOf(found.volume) === self;
      if (isPrimary || roles?.follower?.peer === self) this.of(found);
      if (isPrimary && roles?.follower != null) this.#openPort(found.app.id);
    }
    const from = [fold.view, facts, dynos, verdictChanges, draining];
    if (!isMadeFrom(this.#seen, from)) this.#voters.tick();
    this.#seen = from;
  }

  find({ volume }: VolumeRef): Replicated | undefined {
    return replicatedIn(this.#parts.localPeer.view().apps).find((found) => found.volume.id === volume);
  }

  of({ app, volume, base }: Replicated): RolesKeeper {
    const key = `votes/${volume.id}/${base}`;
    return this.#voters.of(key, () => this.#create(key, { app: app.id, volume: volume.id }, base));
  }

  #create(key: string, ref: VolumeRef, base: string): RolesKeeper {
    const { state, openDriver, closing, log } = this.#parts;
    const current = (): Replicated | null => {
      const found = this.find(ref);
      return found?.base === base && !closing.aborted ? found : null;
    };
    return new RolesKeeper({
      ...this.#parts,
      key,
      world() {
        const found = current();
        const newCopy = (): string => randomBytes(8).toString('hex');
        return found && rolesWorldOf(state(), found, { now: performance.now(), canPersist: true, newCopy });
      },
      openDriver(dyno) {
        const found = current();
        return found && openDriver(found, dyno);
      },
      hasDyno: (dyno) => state().dynos.has(dyno),
      perform: (effect) => this.#perform(ref, base, effect),
      log: log.child(ref),
    });
  }

  #perform(ref: VolumeRef, base: string, effect: RolesEffect): void {
    const { localPeer } = this.#parts;
    if (effect.tag === 'publish')
      return this.#voters.write({ type: 'volume.roles', ...ref, base, roles: effect.roles });
    if (effect.tag === 'end') {
      if (this.#hasPort(ref.app))
        this.#voters.write({ type: 'port.close', app: ref.app, process: REPLICATION_TYPE });
      return this.#voters.write({ type: 'volume.endRoles', ...ref, by: localPeer.self });
    }
    this.#voters.send(effect.to, rolesService, { do: 'vote', ...ref, base, message: effect.message });
  }

  #hasPort(app: AppId): boolean {
    return (
      this.#parts.localPeer
        .view()
        .apps.get(app)
        ?.ports.has(REPLICATION_TYPE as ProcessType) === true
    );
  }

  #openPort(app: AppId): void {
    if (!this.#hasPort(app))
      this.#voters.write({ type: 'port.open', app, process: REPLICATION_TYPE, number: null });
  }
}
