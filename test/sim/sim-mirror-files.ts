import type { VolumeId } from '../../src/ids.ts';
import type { HeldMirror } from '../../src/interfaces/mirrors.ts';
import {
  admitsFeed,
  keepsNewerMirror,
  needOf,
  volumesById,
  withSeeds,
} from '../../src/data/live-copies/held-mirrors.ts';
import { areCountsFrozen, contains, extended, type Lineage } from '../../src/data/live-copies/lineage.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import type { VerificationFact } from '../../src/lib/reports/mirror.ts';
import type { FeedPlan } from '../../src/data/live-copies/plan-feeds.ts';
import { volumesAtRisk, type HeldCopy, type VolumeStep } from '../../src/data/volumes/plan-volumes.ts';
import { SimJournal } from './sim-journal.ts';
import type { SimPeer } from './sim-peer.ts';
import type { Sim } from './sim.ts';
import { leaseMsOf, WAIT_MS } from '../../src/data/live-copies/failover-wait.ts';
import { TAKEOVER_AGE_MS_MAX } from '../../src/data/roles/live-copies/as-holder.ts';

const SPARE_MS = 30_000;
/** The rounds of five minutes. */
const DUE_MAX = 100;

export const JOURNAL_FAULTS = [
  'power cut before the sync',
  'power cut after the sync',
  'power cut while applying',
  'full disk while applying',
] as const;
type JournalFault = (typeof JOURNAL_FAULTS)[number];

/** `content` is for how many ms dynos had written by its last write, which also serves as a round's count. */
type Folder = HeldCopy & {
  readonly host: SimPeer;
  content: number;
  lineage: Lineage;
  rotten: ReadonlySet<number>;
};
/** `content` is what the holder has acknowledged. `journal` is what its disk has. */
type Mirror = Folder & {
  journal: SimJournal;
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
  /** Each strikes once, when its host next reaches that point. */
  readonly traps = new Map<SimPeer, JournalFault>();
  /** Once a disk has gone back, the loss has no bound. */
  hasGoneBack = false;
  /** A person may overrule a host that still writes. */
  mayFork = false;
  waitMs: number = WAIT_MS.patient;
  #writes = 0;
  #rots = 0;
  /** For each write, the one that the folder had before it. */
  readonly #parents = new Map<number, number>();
  readonly #verified = new Map<string, VerificationFact>();
  readonly #sim: Sim;
  /** The last run of each agent that has read its journals. */
  readonly #loaded = new Map<SimPeer, number>();
  readonly #positions = new Map<string, number>();
  readonly #refused = new Set<string>();
  readonly #behind = new Set<string>();
  readonly #confirmed = new Map<string, number>();

  constructor(sim: Sim) {
    this.#sim = sim;
  }

  held(host: SimPeer): readonly HeldMirror[] {
    return this.#load(host).map(({ journal, volume, copy, source, at: time, run, isDamaged = false }) => {
      const ageMs = this.#sim.clock.now - time;
      return {
        volume,
        copy,
        isFed: false,
        isDamaged,
        instant: journal.hasInstant ? { source, ageMs, isMeasured: run === host.run } : null,
      };
    });
  }

  usable(host: SimPeer): readonly HeldMirror[] {
    return withSeeds(host.state.fold.view, this.held(host), at(this.folders, host), host.now().wall);
  }

  copies(host: SimPeer): readonly HeldCopy[] {
    return [...at(this.folders, host), ...this.#complete(host)];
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
    for (const mirror of at(this.mirrors, host))
      if (mirror.journal.hasInstant) mirror.journal = new SimJournal(mirror.content);
  }

  journals(host: SimPeer): readonly SimJournal[] {
    return at(this.mirrors, host).map(({ journal }) => journal);
  }

  /** Returns whether the files of these mirrors now show their instants. */
  applyJournals(host: SimPeer, volumes: readonly VolumeId[]): boolean {
    return this.#load(host).every((mirror) => !volumes.includes(mirror.volume) || this.#apply(mirror));
  }

  /** Whether the holder has refused this writer's last round, because its mirror is newer. */
  isAhead(writer: SimPeer, copy: string): boolean {
    return this.#refused.has(`${writer.name} ${writer.run} ${copy}`);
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
      // Real walks are days apart, so a repeated one that finds nothing leaves the journal alone.
      const isNews = this.verification(writer, copy) === undefined || mirror.rotten.size > 0;
      if (isNews && !this.#apply(mirror)) return;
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
        (held.instant?.ageMs ?? Infinity) < SPARE_MS ||
        needOf(view, peerStatusesIn(host.state), host.peer, held) === 'needed'
      )
        continue;
      const volume = volumesById(view.apps).get(held.volume) ?? null;
      if (volume === null || !keepsNewerMirror(volume)) {
        this.#drop(this.#mirror(host, held.volume));
        continue;
      }
      const folder = [...this.folders].find(({ copy }) => copy === volume.place.copy);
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

  /** Throws unless each write is in kept data, or in a folder that counts. */
  mustServeOrKeepAll(counts: (folder: Folder) => boolean): void {
    const copies = [...this.folders.values().filter(counts), ...this.trash.filter(({ isKept }) => isKept)];
    const lastWrites = new Set(this.#parents.keys()).difference(new Set(this.#parents.values()));
    for (const { volume } of this.folders)
      for (const write of lastWrites)
        if (!copies.some((copy) => copy.volume === volume && copy.content === write))
          throw new Error(`Write ${write} is neither served nor kept`);
  }

  keepNewer(host: SimPeer, volume: VolumeId): void {
    const mirror = this.#mirror(host, volume);
    if (mirror && this.#behind.delete(`${host.name} ${host.run} ${mirror.source}`)) this.#setAside(mirror);
  }

  /** Returns whether the writer got the confirmation. */
  round(writer: SimPeer, { to, parts }: FeedPlan, isStopped = false): boolean {
    const { peers, network, clock } = this.#sim;
    const keys = parts.map(({ copy }) => `${writer.name} ${writer.run} ${copy}`);
    for (const key of keys) this.#refused.delete(key);
    const host = peers.find(({ peer }) => peer === to);
    if (host?.isRunning() !== true || clock.now < host.stalledUntil || this.full.has(host)) return false;
    const isAdmitted = parts.every((part) =>
      admitsFeed(host.state.fold.view, writer.peer, part, at(this.folders, host)),
    );
    if (!isAdmitted || !network.carries(writer.peer, to)) return false;
    if (host.trouble !== null || writer.trouble === 'failing' || writer.trouble === 'hung') return false;
    const newer = this.#complete(host).find(({ source, volume }) =>
      parts.some(
        (part) =>
          part.source === source &&
          countOf(this.#folder(writer, source), source, host) < this.heldPosition(host, volume),
      ),
    );
    if (newer !== undefined) {
      this.#behind.add(`${host.name} ${host.run} ${newer.source}`);
      if (network.carries(to, writer.peer)) for (const key of keys) this.#refused.add(key);
      return false;
    }
    const folders = parts.map(({ source }) => this.#folder(writer, source));
    for (const folder of folders) this.#keepIfAhead(host, folder);
    if (!this.#journal(host, folders)) return false;
    const isConfirmed = network.carries(to, writer.peer);
    for (const part of parts) {
      const { volume, source } = part;
      const folder = this.#folder(writer, source);
      const isFrozen =
        !isStopped && areCountsFrozen(volumesById(writer.state.fold.view.apps).get(volume)!, source);
      const count = isFrozen ? countOf(folder, source, host) : folder.content;
      folder.lineage = extended(folder.lineage, [{ source, to, count }]);
      // A round leaves unchanged files alone.
      const { rotten = folder.rotten, isDamaged = false, journal: old } = this.#mirror(host, volume) ?? {};
      const journal = old?.hasInstant === true ? old : new SimJournal(folder.content);
      this.#store({ ...folder, ...part, journal, rotten, isDamaged, host, at: clock.now, run: host.run });
      if (!isConfirmed) continue;
      const key = `${writer.name} ${writer.run} ${part.copy}`;
      this.#confirmed.set(key, clock.now);
      this.#positions.set(key, this.heldPosition(host, part.volume));
    }
    const isDue = isStopped || this.journals(host).some(({ dueCount }) => dueCount >= DUE_MAX);
    return (
      (!isDue ||
        this.applyJournals(
          host,
          parts.map(({ volume }) => volume),
        )) &&
      isConfirmed
    );
  }

  /** Returns whether the step succeeded. */
  keep(host: SimPeer, step: VolumeStep & { copy: string }): boolean {
    const { volume, copy } = step;
    if (step.tag === 'take') {
      if (at(this.folders, host).some((folder) => folder.copy === copy)) return true;
      const mirror = this.#load(host).find((each) => each.copy === copy);
      if (mirror !== undefined && !this.#apply(mirror)) return false;
      const content = mirror === undefined ? 0 : mustBeConfirmedInstant(mirror);
      const { lineage = [], rotten = new Set<number>() } = mirror ?? {};
      this.folders.add({ volume, copy, state: 'live', host, content, lineage, rotten });
      this.#drop(this.#mirror(host, volume));
      return true;
    }
    const folder = this.#folder(host, step.tag === 'adopt' ? step.source : copy);
    if (step.tag === 'retrieve') {
      this.trash.splice(
        this.trash.findIndex((each) => each === folder),
        1,
      );
      this.folders.add(folder);
      return true;
    }
    this.folders.delete(folder);
    if (step.tag === 'adopt')
      this.#store({
        ...folder,
        ...step,
        journal: new SimJournal(folder.content),
        at: this.#sim.clock.now,
        run: null,
      });
    else this.trash.push(Object.assign(folder, { isKept: 'isOverruled' in step }));
    return true;
  }

  /** A dyno mounts all of the volumes or none, and must find the latest write in each. */
  write(stepMs: number, volumes: ReadonlySet<VolumeId>): void {
    const writerAt = ({ runtime }: SimPeer) =>
      runtime.processes
        .values()
        .find(({ life }) => life.slot.volumes.some(({ volume }) => volumes.has(volume)));
    const busy = this.#sim.peers.filter((host) => writerAt(host) !== undefined);
    if (busy.length > 1 && !this.mayFork)
      throw new Error(`${busy.map(({ name }) => name).join(' and ')} both write`);
    for (const host of busy) {
      const process = writerAt(host);
      const folders = (process?.life.slot.volumes ?? []).map(({ copy }) => this.#folder(host, copy));
      const [first] = folders;
      if (first === undefined || host.trouble !== null) continue;
      if (folders.some(({ content }) => content !== first.content))
        throw new Error('Tied volumes have different instants');
      const ms = this.#writes - first.content;
      // The age at which a mirror may take over, and the lease of a writer that is cut off.
      const lossMsMax = TAKEOVER_AGE_MS_MAX + leaseMsOf(this.waitMs);
      if (!this.hasGoneBack && !this.mayFork && ms > (this.promoted.size > 0 ? lossMsMax : 0))
        throw new Error(`${host.name} lacks ${ms} ms of writes`);
      if (ms > 0) this.losses.push({ content: this.#writes, ms });
      if (ms > 0 || this.promoted.has(first.copy)) this.promoted.clear();
      this.#writes += stepMs;
      this.#parents.set(this.#writes, first.content);
      for (const folder of folders) folder.content = this.#writes;
    }
  }

  /** As `confirm` in `agent/data/live-copy-engine/receive-feed.ts`: one record commits a round of several volumes. */
  #journal(host: SimPeer, folders: readonly Folder[]): boolean {
    const journals = folders.flatMap(({ volume, copy, content }) => {
      const { journal, source } = this.#mirror(host, volume) ?? {};
      if (journal?.hasInstant !== true || journal.content === content) return [];
      journal.append(content, folders.length === 1 && source === copy);
      return journal;
    });
    if (journals.length === 0) return true;
    if (this.#strikes(host, 'power cut before the sync')) return false;
    for (const journal of journals) {
      journal.sync();
      if (this.#strikes(host, 'power cut after the sync')) return false;
    }
    for (const journal of journals) journal.confirm();
    return true;
  }

  #apply({ host, journal }: Mirror): boolean {
    if (host.trouble !== null) return false;
    const isInterrupted =
      journal.dueCount > 0 &&
      (this.#strikes(host, 'power cut while applying') || this.#strikes(host, 'full disk while applying'));
    journal.apply(isInterrupted);
    return !isInterrupted && journal.hasInstant;
  }

  #strikes(host: SimPeer, fault: JournalFault): boolean {
    if (this.traps.get(host) !== fault) return false;
    this.traps.delete(host);
    if (fault === 'full disk while applying') host.setDisk('full');
    else host.crash('power-off');
    return true;
  }

  #load(host: SimPeer): readonly Mirror[] {
    const mirrors = at(this.mirrors, host);
    if (this.#loaded.get(host) === host.run) return mirrors;
    this.#loaded.set(host, host.run);
    for (const mirror of mirrors) {
      if (!mirror.journal.load(this.#sim.random)) continue;
      // The only way to lose an acknowledged round: docs/internals/files.md#the-journal
      mirror.content = mirror.journal.content;
      this.hasGoneBack = true;
    }
    return mirrors;
  }

  #complete(host: SimPeer): readonly Mirror[] {
    return this.#load(host).filter(({ journal }) => journal.hasInstant);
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
    if (!this.hasGoneBack && !this.mayFork && this.losses.length + this.promoted.size === 0)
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

/** Returns the last write in the files of a mirror that takes over. */
function mustBeConfirmedInstant({ host, content, journal }: Mirror): number {
  const [first, second] = journal.files;
  if (first !== second) throw new Error(`${host.name} takes over with files of two instants`);
  if (first < content)
    throw new Error(`${host.name} takes over at write ${first}, but has confirmed ${content}`);
  return first;
}

function at<T extends Folder>(all: Iterable<T>, host: SimPeer): T[] {
  return [...all].filter((each) => each.host === host);
}

function countOf({ lineage }: Folder, source: string, holder: SimPeer): number {
  return lineage.find((each) => each.source === source && each.to === holder.peer)?.count ?? 0;
}
