import type { VolumeId } from '../../src/ids.ts';
import type { HeldMirror } from '../../src/interfaces/mirrors.ts';
import { admitsFeed, needOf, volumesById } from '../../src/mirrors/held-mirrors.ts';
import { areCountsFrozen, contains, extended, type Lineage } from '../../src/mirrors/lineage.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import type { VerificationFact } from '../../src/reports/mirror.ts';
import type { FeedPlan } from '../../src/mirrors/plan-feeds.ts';
import { volumesAtRisk, type HeldCopy, type VolumeStep } from '../../src/volumes/plan-volumes.ts';
import type { SimPeer } from './sim-peer.ts';
import type { Sim } from './sim.ts';
import { LEASE_MS } from '../../src/leases/lease.ts';
import { TAKEOVER_AGE_MS_MAX } from '../../src/roles/mirrors/as-holder.ts';

/** The age at which a mirror may take over, and the lease of a writer that is cut off. */
const LOSS_MS_MAX = TAKEOVER_AGE_MS_MAX + LEASE_MS;
const SPARE_MS = 30_000;

/** `content` is for how many ms dynos had written by its last write, which also serves as a round's count. */
type Folder = HeldCopy & {
  readonly host: SimPeer;
  content: number;
  lineage: Lineage;
  rotten: ReadonlySet<number>;
};
type Mirror = Folder & {
  readonly source: string;
  readonly at: number;
  readonly run: number | null;
  isDamaged?: boolean;
  /** It went back below the position that its witness has stored. */
  isBelow?: boolean;
};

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
  /** Once a disk has gone back, the loss has no bound. */
  hasGoneBack = false;
  #writes = 0;
  #rots = 0;
  /** For each write, the one that the folder had before it. */
  readonly #parents = new Map<number, number>();
  readonly #verified = new Map<string, VerificationFact>();
  readonly #sim: Sim;
  readonly #positions = new Map<string, number>();
  readonly #behind = new Set<string>();
  readonly #confirmed = new Map<string, number>();

  constructor(sim: Sim) {
    this.#sim = sim;
  }

  held(host: SimPeer): readonly HeldMirror[] {
    return at(this.mirrors, host).map(({ volume, copy, source, at: time, run, isDamaged = false }) => {
      const ageMs = this.#sim.clock.now - time;
      return {
        volume,
        copy,
        isFed: false,
        isDamaged,
        instant: { source, ageMs, isMeasured: run === host.run },
      };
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
    const mirror = this.#mirror(host, volume);
    return mirror === undefined ? 0 : countOf(mirror, mirror.source, host);
  }

  isBehind(host: SimPeer, source: string): boolean {
    return this.#behind.has(`${host.name} ${host.run} ${source}`);
  }

  /** The host's files lose their last writes, as with a lost cache or an old image. */
  goBack(host: SimPeer, ms: number): void {
    this.hasGoneBack = true;
    for (const copy of at([...this.folders, ...this.mirrors], host)) {
      copy.content = this.#writeBefore(copy, copy.content - ms);
      copy.lineage = copy.lineage.map((each) => ({ ...each, count: Math.min(each.count, copy.content) }));
    }
  }

  /** Damages a file that is whole on all other hosts. */
  rot(host: SimPeer): void {
    this.#rots += 1;
    for (const copy of at([...this.folders, ...this.mirrors], host))
      copy.rotten = new Set(copy.rotten).add(this.#rots);
  }

  verification(writer: SimPeer, copy: string): VerificationFact | undefined {
    return this.#verified.get(`${writer.name} ${writer.run} ${copy}`);
  }

  /** Follows a round. One call finds damage in the mirror, and the next mends both sides. */
  verify(writer: SimPeer, { parts }: FeedPlan): void {
    for (const { source, copy } of parts) {
      const [folder, mirror] = [
        this.#folder(writer, source),
        [...this.mirrors].find((each) => each.copy === copy)!,
      ];
      if (mirror.rotten.size === 0 || mirror.isDamaged === true)
        folder.rotten = mirror.rotten = folder.rotten.intersection(mirror.rotten);
      mirror.isDamaged = mirror.rotten.size > 0;
      const damaged = [...mirror.rotten].map((file) => ({ host: mirror.host.name, path: `${file}` }));
      const fact = { verifiedAt: 0, isRunning: false, mended: [], damaged, problem: null };
      this.#verified.set(`${writer.name} ${writer.run} ${copy}`, fact);
    }
  }

  /** Gives up the mirrors that nobody has needed for a while. */
  dropSpare(host: SimPeer): void {
    const { view } = host.state.fold;
    for (const held of this.held(host)) {
      if (
        held.instant!.ageMs < SPARE_MS ||
        needOf(view, peerStatusesIn(host.state), host.peer, held) === 'needed'
      )
        continue;
      const folder = [...this.folders].find(
        ({ copy }) => copy === volumesById(view.apps).get(held.volume)?.place.copy,
      );
      if (folder?.host.isRunning() !== true || !this.#sim.network.carries(host.peer, folder.host.peer))
        continue;
      this.#keepIfAhead(host, folder);
      this.#drop(this.#mirror(host, held.volume));
    }
  }

  /** As a week later. */
  emptyTrash(): void {
    for (const folder of this.trash.filter(({ isKept }) => !isKept)) {
      const { state } = folder.host;
      if (volumesAtRisk(state.fold.view, peerStatusesIn(state)).includes(folder.volume)) continue;
      this.trash.splice(this.trash.indexOf(folder), 1);
      this.#mustBeSpare(folder);
    }
  }

  keepNewer(host: SimPeer, volume: VolumeId): void {
    const mirror = this.#mirror(host, volume);
    if (mirror && this.#behind.delete(`${host.name} ${host.run} ${mirror.source}`)) this.#setAside(mirror);
  }

  /** Returns whether the writer got the confirmation. */
  round(writer: SimPeer, { to, parts }: FeedPlan, isStopped = false): boolean {
    const { peers, network, clock } = this.#sim;
    const host = peers.find(({ peer }) => peer === to);
    if (host?.isRunning() !== true || clock.now < host.stalledUntil || this.full.has(host)) return false;
    const isAdmitted = parts.every((part) =>
      admitsFeed(host.state.fold.view, writer.peer, part, at(this.folders, host)),
    );
    if (!isAdmitted || !network.carries(writer.peer, to)) return false;
    if (host.trouble !== null || writer.trouble === 'failing' || writer.trouble === 'hung') return false;
    const newer = at(this.mirrors, host).find(({ source, volume }) =>
      parts.some(
        (part) =>
          part.source === source &&
          countOf(this.#folder(writer, source), source, host) < this.heldPosition(host, volume),
      ),
    );
    if (newer !== undefined) {
      this.#behind.add(`${host.name} ${host.run} ${newer.source}`);
      return false;
    }
    const isConfirmed = network.carries(to, writer.peer);
    for (const part of parts) {
      const { volume, source } = part;
      const folder = this.#folder(writer, source);
      this.#keepIfAhead(host, folder);
      const isFrozen =
        !isStopped && areCountsFrozen(volumesById(writer.state.fold.view.apps).get(volume)!, source);
      const count = isFrozen ? countOf(folder, source, host) : folder.content;
      folder.lineage = extended(folder.lineage, [{ source, to, count }]);
      // A round leaves unchanged files alone.
      const { rotten = folder.rotten, isDamaged = false } = this.#mirror(host, volume) ?? {};
      this.#store({ ...folder, ...part, rotten, isDamaged, host, at: clock.now, run: host.run });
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
      const {
        content = 0,
        lineage = [],
        rotten = new Set<number>(),
      } = at(this.mirrors, host).find((mirror) => mirror.copy === copy) ?? {};
      this.folders.add({ volume, copy, state: 'live', host, content, lineage, rotten });
      this.#drop(this.#mirror(host, volume));
      return;
    }
    const folder = this.#folder(host, step.tag === 'adopt' ? step.source : copy);
    this.folders.delete(folder);
    if (step.tag === 'adopt') this.#store({ ...folder, ...step, at: this.#sim.clock.now, run: null });
    else this.trash.push(Object.assign(folder, { isKept: 'isOverruled' in step }));
  }

  /** A dyno mounts all of the volumes or none, and must find the latest write in each. */
  write(stepMs: number, volumes: ReadonlySet<VolumeId>): void {
    const writerAt = ({ runtime }: SimPeer) =>
      runtime.processes
        .values()
        .find(({ life }) => life.slot.volumes.some(({ volume }) => volumes.has(volume)));
    const busy = this.#sim.peers.filter((host) => writerAt(host) !== undefined);
    if (busy.length > 1) throw new Error(`${busy.map(({ name }) => name).join(' and ')} both write`);
    for (const host of busy) {
      const process = writerAt(host);
      const folders = (process?.life.slot.volumes ?? []).map(({ copy }) => this.#folder(host, copy));
      const [first] = folders;
      if (first === undefined || host.trouble !== null) continue;
      if (folders.some(({ content }) => content !== first.content))
        throw new Error('Tied volumes have different instants');
      const ms = this.#writes - first.content;
      if (!this.hasGoneBack && ms > (this.promoted.size > 0 ? LOSS_MS_MAX : 0))
        throw new Error(`${host.name} lacks ${ms} ms of writes`);
      if (ms > 0) this.losses.push({ content: this.#writes, ms });
      if (ms > 0 || this.promoted.has(first.copy)) this.promoted.clear();
      this.#writes += stepMs;
      this.#parents.set(this.#writes, first.content);
      for (const folder of folders) folder.content = this.#writes;
    }
  }

  #store(mirror: Mirror): void {
    const old = this.#mirror(mirror.host, mirror.volume);
    this.mirrors.add({ ...mirror, state: 'arrived' });
    this.#drop(old);
  }

  #keepIfAhead(host: SimPeer, { volume, lineage }: Folder): void {
    const mirror = this.#mirror(host, volume);
    if (mirror === undefined) return;
    const wasWriter = mirror.run === null;
    const last = mirror.lineage.filter(
      ({ source, to }) => source === mirror.source && (wasWriter || to === host.peer),
    );
    if (contains(lineage, last)) return;
    if (!this.hasGoneBack && this.losses.length + this.promoted.size === 0)
      throw new Error(`${host.name} keeps a mirror without cause`);
    this.#setAside(mirror);
  }

  #setAside(mirror: Mirror): void {
    this.mirrors.delete(mirror);
    this.trash.push({ ...mirror, isKept: true });
  }

  #drop(mirror: Mirror | undefined): void {
    if (mirror !== undefined && this.mirrors.delete(mirror)) this.#mustBeSpare(mirror);
  }

  /** The only good copy of a write or a file is never destroyed. */
  #mustBeSpare({ host, volume, content, rotten }: Folder): void {
    const others = [...this.folders, ...this.mirrors, ...this.trash].filter((each) => each.volume === volume);
    if (!others.some((other) => this.#writeBefore(other, content) === content))
      throw new Error(`${host.name} destroyed the only copy of write ${content}`);
    if (
      !others
        .map((other) => other.rotten)
        .reduce((a, b) => a.intersection(b))
        .isSubsetOf(rotten)
    )
      throw new Error(`${host.name} destroyed the only whole copy of a file`);
  }

  /** The copy's latest write that is not after `limit`. */
  #writeBefore({ content }: Folder, limit: number): number {
    let write = content;
    while (write > Math.max(0, limit)) write = this.#parents.get(write) ?? 0;
    return write;
  }

  #mirror(host: SimPeer, volume: VolumeId): Mirror | undefined {
    return at(this.mirrors, host).find((mirror) => mirror.volume === volume);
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

function countOf({ lineage }: Folder, source: string, holder: SimPeer): number {
  return lineage.find((each) => each.source === source && each.to === holder.peer)?.count ?? 0;
}
