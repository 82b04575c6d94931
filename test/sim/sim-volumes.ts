import type { AppId, BackupId, BlobId, OpId, VolumeId } from '../../src/ids.ts';
import type { Command } from '../../src/ledger/command.ts';
import type { Volume } from '../../src/ledger/volumes/volume-types.ts';
import type { SlotVolume } from '../../src/dynos/placement/types.ts';
import { planVolumes } from '../../src/data/volumes/plan-volumes.ts';
import type { HeldCopy, VolumeStep } from '../../src/data/volumes/plan-volumes.ts';
import { Random } from './random.ts';
import type { Sim } from './sim.ts';
import type { SimPeer } from './sim-peer.ts';
import { sha256, VolumeUsers } from './volume-users.ts';
import { awaitsData } from '../../src/ledger/apps/trash/awaited-data.ts';

const EVERY_MS = 50;
const MOVE_CHANCE = 0.01;

/** A copy of a volume. `content` is the number of the last write. */
type Copy = HeldCopy & { readonly app: AppId; content: number };
/** A move or backup in progress in one agent run. */
type Copying = {
  readonly run: number;
  readonly volume: VolumeId;
  readonly to: SimPeer;
  /** Null for a backup. */
  readonly copy: string | null;
  /** Null until the hold op is written, which a stall can delay. */
  hold: OpId | null;
  isSent: boolean;
  /** The content packed for a backup. Once it is set, the volume's dynos run again. */
  packed: number | null;
};
type Ref = { readonly app: AppId; readonly volume: VolumeId; readonly by: SimPeer['peer'] };

/**
 * Simulates volumes, and users who create, mount, share and move them. Each running dyno keeps writing to its volume, and must
 * always read back the latest write, even one from another host.
 * The policy is off, because these volumes move without live copies. `SimMirrors` has those.
 */
export class SimVolumes {
  moves = 0;
  backups = 0;
  retrievals = 0;
  writes = 0;
  sharedWrites = 0;
  readonly #sim: Sim;
  /** A separate generator, so that the seed's other random draws are unaffected. */
  readonly #random: Random;
  readonly #users: VolumeUsers;
  readonly #disks = new Map<SimPeer, Map<string, Copy>>();
  /** By copy. Each copy belongs to one host. */
  readonly #trash = new Map<string, Copy>();
  /** The agent run that waits for its disk. A keeper takes one step at a time. */
  readonly #discarding = new Map<SimPeer, number>();
  readonly #copying = new Map<SimPeer, Copying>();
  /** The backups that each host stores for other hosts, by archive id. */
  readonly #kept = new Map<SimPeer, Map<BlobId, number>>();
  readonly #written = new Map<VolumeId, number>();
  #made = 0;

  constructor(sim: Sim, seed: number) {
    this.#sim = sim;
    this.#random = new Random(seed + 77);
    this.#users = new VolumeUsers(this.#random);
    for (const peer of sim.peers) this.#disks.set(peer, new Map());
  }

  /** Runs until the simulation ends, but starts no moves after `troubleMs`. */
  begin(troubleMs: number): void {
    const { clock } = this.#sim;
    const look = (): void => {
      for (const peer of this.#sim.peers) this.#lookAt(peer, clock.now < troubleMs);
      this.#checkHosts();
      clock.after(EVERY_MS, look);
    };
    clock.after(EVERY_MS, look);
  }

  #lookAt(peer: SimPeer, isTrouble: boolean): void {
    const copying = this.#copying.get(peer);
    if (!peer.isRunning() || (copying !== undefined && copying.run !== peer.run)) this.#copying.delete(peer);
    this.#write(peer);
    if (!peer.isRunning()) return;
    const { view } = peer.state.fold;
    const trashed = [...this.#trash.values()];
    const [step] = planVolumes(view, peer.peer, [...this.#disk(peer).values()], this.#busy(peer), trashed);
    if (step !== undefined && this.#discarding.get(peer) !== peer.run) this.#keep(peer, step);
    for (const app of view.apps.values()) {
      for (const volume of app.destroyed ? [] : app.volumes.values())
        this.#move(peer, app.id, volume, isTrouble);
    }
    const command = isTrouble ? this.#users.next(peer) : this.#users.repair(peer);
    if (command !== null) this.#ask(peer, command);
  }

  #busy(peer: SimPeer): ReadonlySet<VolumeId> {
    const copying = this.#copying.get(peer);
    return new Set(copying === undefined ? [] : [copying.volume]);
  }

  /** Mirrors `agent/data/volumes/keep-volumes.ts`. */
  #keep(peer: SimPeer, step: VolumeStep): void {
    const disk = this.#disk(peer);
    if (step.tag === 'adopt') throw new Error('These volumes have no mirrors');
    if (step.tag === 'discard') {
      this.#discarding.set(peer, peer.run);
      peer.onceDurable(() => {
        this.#discarding.delete(peer);
        transfer(step.copy, disk, this.#trash);
      });
      return;
    }
    if (step.tag === 'retrieve') {
      transfer(step.copy, this.#trash, disk);
      this.retrievals += 1;
      return;
    }
    if (step.tag === 'erase') throw new Error('These apps are never purged');
    const { app, volume } = step;
    const ref: Ref = { app, volume, by: peer.peer };
    if (step.tag === 'return') this.#ask(peer, { type: 'volume.return', ...ref });
    if (step.tag === 'release') this.#ask(peer, { type: 'volume.hold', ...ref, why: null });
    if (step.tag !== 'take') return;
    const { copy, isNew } = step;
    const content = disk.get(copy)?.content ?? (isNew ? 0 : Number.NaN);
    disk.set(copy, { app, volume, copy, state: 'live', content });
    this.#ask(peer, { type: 'volume.ready', ...ref, copy });
  }

  /** Mirrors the agent's steps: hold the volume, wait for its dynos to stop, send it, transfer ownership. */
  #move(peer: SimPeer, app: AppId, { id, place, ready, hold, heldBy }: Volume, isTrouble: boolean): void {
    const ref: Ref = { app, volume: id, by: peer.peer };
    if (place.peer !== peer.peer || !ready) return;
    const copying = this.#copying.get(peer);
    if (copying?.volume === id && copying.packed !== null) {
      this.#store(peer, ref, copying, copying.packed);
      return;
    }
    if (copying === undefined) {
      if (!isTrouble || hold !== null || !this.#random.chance(MOVE_CHANCE)) return;
      const to = this.#random.pick(this.#sim.members().filter((each) => each.isRunning()));
      if (to === undefined) return;
      const isBackup = this.#random.chance(0.3);
      this.#copying.set(peer, {
        run: peer.run,
        volume: id,
        to,
        copy: isBackup ? null : this.#users.newCopy(),
        hold: null,
        isSent: false,
        packed: null,
      });
      this.#ask(peer, { type: 'volume.hold', ...ref, why: isBackup ? 'backup' : 'move' });
      return;
    }
    if (copying.volume !== id) return;
    const { to, copy } = copying;
    copying.hold ??= heldBy;
    if (copying.hold === null) return;
    if (heldBy !== copying.hold) this.#copying.delete(peer);
    else if (copy === null) {
      if (this.#isUsed(peer, id)) return;
      copying.packed = this.#disk(peer).get(place.copy)?.content ?? Number.NaN;
      this.#ask(peer, { type: 'volume.hold', ...ref, why: null });
    } else if (copying.isSent) {
      this.#ask(peer, { type: 'volume.move', ...ref, hold: copying.hold, to: { peer: to.peer, copy } });
      this.#copying.delete(peer);
      this.moves += 1;
    } else if (!this.#isUsed(peer, id)) {
      if (!this.#canReach(peer, to)) this.#copying.delete(peer);
      else {
        const content = this.#disk(peer).get(place.copy)?.content ?? Number.NaN;
        this.#disk(to).set(copy, { app, volume: id, copy, state: 'arrived', content });
        copying.isSent = true;
      }
    }
  }

  /** Stores a backup after the dynos resume. As in the agent, the archive arrives before the ledger records it. */
  #store(peer: SimPeer, { app, volume }: Ref, { to }: Copying, content: number): void {
    this.#copying.delete(peer);
    if (!this.#canReach(peer, to)) return;
    const archive = sha256(`archive ${(this.#made += 1)}`) as BlobId;
    const kept = this.#kept.get(to) ?? new Map<BlobId, number>();
    this.#kept.set(to, kept.set(archive, content));
    const backup = archive.slice(0, 8) as BackupId;
    const what = { peer: to.peer, archive, bytes: 1 };
    this.#ask(peer, { type: 'volume.backup', app, volume, backup, kept: what });
    this.backups += 1;
  }

  /** Checks that each backup in the ledger is on the recorded host and contains a complete write. */
  checkBackups(): void {
    for (const peer of this.#sim.members().filter((each) => each.isRunning())) {
      for (const app of peer.state.fold.view.apps.values()) {
        for (const { id, archive, volume, peer: at } of app.backups.values()) {
          const keeper = this.#sim.peers.find((each) => each.peer === at);
          const content = keeper === undefined ? undefined : this.#kept.get(keeper)?.get(archive);
          if (content === undefined || !(content <= (this.#written.get(volume) ?? 0))) {
            throw new Error(`${peer.name}: backup ${id} of ${volume} holds ${content}`);
          }
        }
      }
    }
  }

  #canReach(peer: SimPeer, to: SimPeer): boolean {
    const { network } = this.#sim;
    return !network.isCut(peer.peer, to.peer) && !network.isCut(to.peer, peer.peer) && to.isRunning();
  }

  #isUsed(peer: SimPeer, volume: VolumeId): boolean {
    const wanted = [...peer.state.dynos.values()].map(({ slot }) => slot.volumes);
    const used = [...wanted, ...this.#mounted(peer)];
    return used.some((volumes) => volumes.some((each) => each.volume === volume));
  }

  /** The volumes mounted by each dyno and release command on a host. */
  #mounted(peer: SimPeer): readonly (readonly SlotVolume[])[] {
    const dynos = [...peer.runtime.processes.values()].map(({ life }) => life.slot.volumes);
    return [...dynos, ...peer.releaseVolumes()];
  }

  #write(peer: SimPeer): void {
    for (const volumes of this.#mounted(peer)) {
      for (const { volume, copy, name, isShared } of volumes) {
        // A destroyed volume is in the trash, but still mounted.
        const found =
          this.#disk(peer).get(copy) ?? (this.#isLive(peer, volume) ? undefined : this.#trash.get(copy));
        if (found === undefined && !this.#isLive(peer, volume)) continue;
        const last = this.#written.get(volume) ?? 0;
        if (found?.state !== 'live' || found.content !== last) {
          throw new Error(
            `${peer.name}: a dyno of ${name} found ${found?.content} (${found?.state}), not ${last}`,
          );
        }
        found.content = last + 1;
        this.#written.set(volume, last + 1);
        this.writes += 1;
        if (isShared === true) this.sharedWrites += 1;
      }
    }
  }

  /** Checks that a volume is never mounted on two hosts at once. */
  #checkHosts(): void {
    const hosts = new Map<VolumeId, string>();
    for (const peer of this.#sim.peers) {
      for (const volumes of this.#mounted(peer)) {
        for (const { volume } of volumes) {
          const other = hosts.get(volume) ?? peer.name;
          if (other !== peer.name) throw new Error(`volume ${volume} is in use on ${other} and ${peer.name}`);
          hosts.set(volume, peer.name);
        }
      }
    }
  }

  #isLive(peer: SimPeer, volume: VolumeId): boolean {
    if (!peer.isRunning()) return false;
    return [...peer.state.fold.view.apps.values()].some(
      (app) => !app.destroyed && !awaitsData(app) && app.volumes.has(volume),
    );
  }

  #ask(peer: SimPeer, command: Command): void {
    const id = `volumes ${(this.#made += 1)}`;
    peer.dispatch({ tag: 'command', id, command, context: { user: 'kith', request: null } });
  }

  #disk(peer: SimPeer): Map<string, Copy> {
    const disk = this.#disks.get(peer);
    if (disk === undefined) throw new Error(`${peer.name} has no disk`);
    return disk;
  }
}

function transfer(copy: string, from: Map<string, Copy>, to: Map<string, Copy>): void {
  const found = from.get(copy);
  if (found !== undefined) to.set(copy, found);
  from.delete(copy);
}
