import { randomBytes } from 'node:crypto';
import { REPLICATION_TYPE } from '../../src/databases/takes-orders.ts';
import type { AppId, DynoId, ProcessType } from '../../src/ids.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { Mesh } from '../../src/interfaces/mesh.ts';
import type { ReplicaDriver } from '../../src/interfaces/replicas.ts';
import type { VolumeRef } from '../../src/interfaces/volumes.ts';
import type { Command } from '../../src/ledger/command.ts';
import { replicatedIn, rolesWorldOf, type Replicated } from '../../src/peer/roles-world.ts';
import type { PeerState } from '../../src/peer/state.ts';
import { isMadeFrom } from '../../src/peer/work.ts';
import type { RolesEffect } from '../../src/roles/roles-state.ts';
import { askPeer } from '../lib/peer-service/ask.ts';
import { pause } from '../lib/waiting/pause.ts';
import { RolesKeeper, type RolesKeeperParts } from './roles-keeper.ts';
import { rolesService } from './roles-service.ts';

const SEND_MS = 5_000;
const AGAIN_MS = 1_000;
/** The author of commands that the agent issues itself. */
const SELF = { user: 'kith', request: null } as const;

export type RolesKeepersParts = Pick<RolesKeeperParts, 'store' | 'report' | 'closing' | 'tasks' | 'log'> & {
  readonly localPeer: LocalPeer;
  readonly mesh: Pick<Mesh, 'open' | 'serve'>;
  readonly state: () => PeerState;
  readonly openDriver: (found: Replicated, dyno: DynoId) => ReplicaDriver | null;
};

/** Runs a `RolesKeeper` for each volume in which this peer has a seat or a vote, and performs their effects. */
export class RolesKeepers {
  readonly #parts: RolesKeepersParts;
  readonly #running = new Map<string, RolesKeeper>();
  readonly #writing = new Set<string>();
  #seen: readonly unknown[] = [];

  constructor(parts: RolesKeepersParts) {
    this.#parts = parts;
    parts.closing.addEventListener('abort', () => this.#tick(), { once: true });
  }

  /** Called after each change of state. */
  follow(): void {
    const { self, fold, facts, dynos, verdictChanges, draining } = this.#parts.state();
    for (const found of replicatedIn(fold.view.apps)) {
      const { place, roles } = found.volume;
      if (place.peer === self || roles?.follower?.peer === self) this.of(found);
      if (place.peer === self && roles?.follower != null) this.#openPort(found.app.id);
    }
    const from = [fold.view, facts, dynos, verdictChanges, draining];
    if (!isMadeFrom(this.#seen, from)) this.#tick();
    this.#seen = from;
  }

  find({ volume }: VolumeRef): Replicated | undefined {
    return replicatedIn(this.#parts.localPeer.view().apps).find((found) => found.volume.id === volume);
  }

  of({ app, volume, base }: Replicated): RolesKeeper {
    const key = `votes/${volume.id}/${base}`;
    return this.#running.get(key) ?? this.#start(key, { app: app.id, volume: volume.id }, base);
  }

  #start(key: string, ref: VolumeRef, base: string): RolesKeeper {
    const { state, openDriver, tasks, closing, log } = this.#parts;
    const current = (): Replicated | null => {
      const found = this.find(ref);
      return found?.base === base && !closing.aborted ? found : null;
    };
    const keeper = new RolesKeeper({
      ...this.#parts,
      key,
      world(canPersist) {
        const found = current();
        const newCopy = (): string => randomBytes(8).toString('hex');
        return found && rolesWorldOf(state(), found, { now: performance.now(), canPersist, newCopy });
      },
      openDriver(dyno) {
        const found = current();
        return found && openDriver(found, dyno);
      },
      hasDyno: (dyno) => state().dynos.has(dyno),
      perform: (effect) => this.#perform(ref, base, effect),
      log: log.child(ref),
    });
    this.#running.set(key, keeper);
    if (closing.aborted) return keeper;
    tasks.run('keep roles', async () => {
      try {
        await keeper.run();
      } finally {
        await pause(AGAIN_MS, closing);
        this.#running.delete(key);
      }
    });
    return keeper;
  }

  #tick(): void {
    for (const keeper of this.#running.values()) keeper.dispatch({ tag: 'tick' });
  }

  #perform(ref: VolumeRef, base: string, effect: RolesEffect): void {
    const { localPeer, mesh, tasks, closing, log } = this.#parts;
    if (effect.tag === 'publish')
      return this.#write({ type: 'volume.roles', ...ref, base, roles: effect.roles });
    if (effect.tag === 'end') {
      if (this.#hasPort(ref.app))
        this.#write({ type: 'port.close', app: ref.app, process: REPLICATION_TYPE });
      return this.#write({ type: 'volume.endRoles', ...ref, by: localPeer.self });
    }
    const request = { do: 'vote', ...ref, base, message: effect.message } as const;
    const options = { withinMs: SEND_MS, signal: AbortSignal.any([closing]) };
    tasks.run('send a vote', () =>
      askPeer(mesh, effect.to, rolesService, request, options).catch((err: unknown) =>
        log.debug({ peer: effect.to, err }, 'vote was not delivered'),
      ),
    );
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
    if (!this.#hasPort(app)) this.#write({ type: 'port.open', app, process: REPLICATION_TYPE, number: null });
  }

  /** Callers repeat a command until the view shows its result. */
  #write(command: Command): void {
    const { localPeer, tasks, closing, log } = this.#parts;
    const key = JSON.stringify(command);
    if (this.#writing.has(key) || closing.aborted) return;
    this.#writing.add(key);
    tasks.run('write roles', async () => {
      try {
        await localPeer.command(command, SELF);
      } catch (err) {
        log.warn({ command: command.type, err }, 'failed to write roles');
        await pause(AGAIN_MS, closing);
      }
      this.#writing.delete(key);
    });
  }
}
