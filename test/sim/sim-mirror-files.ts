import type { VolumeId } from '../../src/ids.ts';
import type { HeldMirror } from '../../src/interfaces/mirrors.ts';
import { admitsFeed } from '../../src/mirrors/held-mirrors.ts';
import type { FeedPlan } from '../../src/mirrors/plan-feeds.ts';
import type { HeldCopy, VolumeStep } from '../../src/volumes/plan-volumes.ts';
import type { SimPeer } from './sim-peer.ts';
import type { Sim } from './sim.ts';
import { LEASE_MS } from '../../src/leases/lease.ts';
import { TAKEOVER_AGE_MS_MAX } from '../../src/roles/mirrors/as-holder.ts';

/** The age at which a mirror may take over, and the lease of a writer that is cut off. */
const LOSS_MS_MAX = TAKEOVER_AGE_MS_MAX + LEASE_MS;

/** `content` is for how many ms dynos had written by its last write. */
type Folder = HeldCopy & { readonly host: SimPeer; content: number };
type Mirror = Folder & { readonly source: string; readonly at: number; readonly run: number | null };

/** The folders and mirrors on all disks. Running dynos write to them, and each write is checked. */
export class SimMirrorFiles {
  readonly folders = new Set<Folder>();
  readonly mirrors = new Set<Mirror>();
  /** Discarded folders. Those that are not kept expire. */
  readonly trash: (Folder & { isKept: boolean })[] = [];
  /** Copies that took over, and have no writes of their own yet. */
  readonly promoted = new Set<string>();
  /** The writes that a takeover left behind. */
  readonly losses: { readonly content: number; readonly ms: number }[] = [];
  /** Hosts that store no rounds. */
  readonly full = new Set<SimPeer>();
  #writes = 0;
  readonly #sim: Sim;
  readonly #positions = new Map<string, number>();
  readonly #behind = new Set<string>();
  readonly #confirmed = new Map<string, number>();

  constructor(sim: Sim) {
    this.#sim = sim;
  }

  held(host: SimPeer): readonly HeldMirror[] {
    return at(this.mirrors, host).map(({ volume, copy, source, at: time, run }) => {
      const ageMs = this.#sim.clock.now - time;
      return { volume, copy, isFed: false, instant: { source, ageMs, isMeasured: run === host.run } };
    });
  }

  copies(host: SimPeer): readonly HeldCopy[] {
    return [...at(this.folders, host), ...at(this.mirrors, host)];
  }

  fedAgeMs(writer: SimPeer, copy: string): number | null {
    const time = this.#confirmed.get(`${writer.name} ${writer.run} ${copy}`);
    return time === undefined ? null : this.#sim.clock.now - time;
  }

  fedPosition(writer: SimPeer, copy: string): number | null {
    return this.#positions.get(`${writer.name} ${writer.run} ${copy}`) ?? null;
  }

  heldPosition(host: SimPeer, volume: VolumeId): number {
    return at(this.mirrors, host).find((mirror) => mirror.volume === volume)?.content ?? 0;
  }

  isBehind(host: SimPeer, source: string): boolean {
    return this.#behind.has(`${host.name} ${host.run} ${source}`);
  }

  /** The host's files lose their last writes, as with a lost cache or an old image. */
  goBack(host: SimPeer, ms: number): void {
    for (const copy of at([...this.folders, ...this.mirrors], host)) copy.content -= ms;
  }

  /** Returns whether the writer got the confirmation. */
  round(writer: SimPeer, { to, parts }: FeedPlan): boolean {
    const { peers, network, clock } = this.#sim;
    const host = peers.find(({ peer }) => peer === to);
    if (host?.isRunning() !== true || clock.now < host.stalledUntil || this.full.has(host)) return false;
    const isAdmitted = parts.every((part) =>
      admitsFeed(host.state.fold.view, writer.peer, part, at(this.folders, host)),
    );
    if (!isAdmitted || !network.carries(writer.peer, to)) return false;
    if (host.trouble !== null || writer.trouble === 'failing' || writer.trouble === 'hung') return false;
    const newer = at(this.mirrors, host).find(({ source, content }) =>
      parts.some((part) => part.source === source && this.#folder(writer, source).content < content),
    );
    if (newer !== undefined) {
      this.#behind.add(`${host.name} ${host.run} ${newer.source}`);
      return false;
    }
    const isConfirmed = network.carries(to, writer.peer);
    for (const part of parts) {
      this.#store({ ...this.#folder(writer, part.source), ...part, host, at: clock.now, run: host.run });
      if (!isConfirmed) continue;
      const key = `${writer.name} ${writer.run} ${part.copy}`;
      this.#confirmed.set(key, clock.now);
      this.#positions.set(key, this.heldPosition(host, part.volume));
    }
    return isConfirmed;
  }

  keep(host: SimPeer, step: VolumeStep & { copy: string }): void {
    const { volume, copy } = step;
    if (step.tag === 'take') {
      if (at(this.folders, host).some((folder) => folder.copy === copy)) return;
      const { content = 0 } = at(this.mirrors, host).find((mirror) => mirror.copy === copy) ?? {};
      this.drop(host, volume);
      this.folders.add({ volume, copy, state: 'live', host, content });
      return;
    }
    const folder = this.#folder(host, step.tag === 'adopt' ? step.source : copy);
    this.folders.delete(folder);
    if (step.tag === 'adopt') this.#store({ ...folder, ...step, at: this.#sim.clock.now, run: null });
    else this.trash.push(Object.assign(folder, { isKept: 'isOverruled' in step }));
  }

  drop(host: SimPeer, volume: VolumeId): void {
    for (const mirror of at(this.mirrors, host)) if (mirror.volume === volume) this.mirrors.delete(mirror);
  }

  /** Every dyno mounts all volumes, and must find the latest write in each. */
  write(stepMs: number): void {
    const busy = this.#sim.peers.filter(({ runtime }) => runtime.processes.size > 0);
    if (busy.length > 1) throw new Error(`${busy.map(({ name }) => name).join(' and ')} both write`);
    for (const host of busy) {
      const [process] = host.runtime.processes.values();
      const folders = (process?.life.slot.volumes ?? []).map(({ copy }) => this.#folder(host, copy));
      const [first] = folders;
      if (first === undefined || host.trouble !== null) continue;
      if (folders.some(({ content }) => content !== first.content))
        throw new Error('Tied volumes have different instants');
      const ms = this.#writes - first.content;
      if (ms > (this.promoted.size > 0 ? LOSS_MS_MAX : 0))
        throw new Error(`${host.name} lacks ${ms} ms of writes`);
      if (ms > 0) this.losses.push({ content: this.#writes, ms });
      if (ms > 0 || this.promoted.has(first.copy)) this.promoted.clear();
      this.#writes += stepMs;
      for (const folder of folders) folder.content = this.#writes;
    }
  }

  #store(mirror: Mirror): void {
    this.drop(mirror.host, mirror.volume);
    this.mirrors.add({ ...mirror, state: 'arrived' });
  }

  /** A dyno keeps its folder when that goes to the trash. */
  #folder(host: SimPeer, copy: string): Folder {
    const found = at([...this.folders, ...this.trash], host).find((folder) => folder.copy === copy);
    if (found === undefined) throw new Error(`${host.name} has no folder ${copy}`);
    return found;
  }
}

function at<T extends Folder>(all: Iterable<T>, host: SimPeer): T[] {
  return [...all].filter((each) => each.host === host);
}
