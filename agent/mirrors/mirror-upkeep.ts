import { dequal } from 'dequal';
import type { VolumeId } from '../../src/ids.ts';
import type { MirrorEngine } from '../../src/interfaces/mirrors.ts';
import { holdersOf, mirrorOf } from '../../src/ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../src/ledger/volumes/tied-volumes.ts';
import { heldFact, needOf, seedOf, volumesById } from '../../src/mirrors/held-mirrors.ts';
import { tiedUsers, whyNotRunOn } from '../../src/mirrors/mirror-hosts.ts';
import { mirroredIn } from '../../src/mirrors/plan-feeds.ts';
import type { WantedSlot } from '../../src/placement/types.ts';
import { knownSlots } from '../../src/placement/wanted.ts';
import type { MirrorFact } from '../../src/reports/mirror.ts';
import type { Feeds, FeedsParts } from './feeds.ts';
import { slotOn } from '../../src/placement/slot-on.ts';
import { isAway } from '../../src/ledger/volumes/home-of.ts';

/** An interrupted move can resume for this long. */
const SPARE_MS = 3_600_000;
const AGAIN_MS = 30_000;

type Facts = Readonly<Record<VolumeId, MirrorFact>>;

export type MirrorUpkeepParts = FeedsParts & {
  readonly engine: MirrorEngine;
  readonly report: (facts: Facts) => void;
  /** Fetches and unpacks the slot's slug. */
  readonly prepare: (slot: WantedSlot) => Promise<void>;
};

/** Reports and verifies this peer's mirrors, deletes those that nobody needs, and keeps the slugs of the others ready. */
export class MirrorUpkeep {
  readonly #parts: MirrorUpkeepParts;
  readonly #feeds: Feeds;
  readonly #rolesFact: (volume: VolumeId) => Partial<MirrorFact>;
  /** When each mirror may go, by name. One that the roles have named and dropped need not wait. */
  #dropAt = new Map<string, number>();
  /** When to prepare each slug again. */
  #prepareAt = new Map<string, number>();
  #steps = 0;
  #reported: Facts = {};
  #sources: ReadonlySet<string> | null = null;

  constructor(parts: MirrorUpkeepParts, feeds: Feeds, rolesFact: (volume: VolumeId) => Partial<MirrorFact>) {
    this.#rolesFact = rolesFact;
    this.#parts = parts;
    this.#feeds = feeds;
  }

  look(): void {
    this.report();
    this.#dropSpare();
    this.#prepareSlugs();
    this.#verify();
  }

  report(): void {
    const { localPeer, engine, report } = this.#parts;
    const facts: Record<VolumeId, MirrorFact> = {};
    for (const held of engine.held())
      facts[held.volume] = {
        ...heldFact(localPeer.view(), held, Date.now()),
        ...this.#rolesFact(held.volume),
        ...(held.lacksRoom === true && { lacksRoom: true }),
      };
    for (const { volume } of mirroredIn(localPeer.view().apps)) {
      const copy = mirrorOf(volume)?.copy;
      const feed = this.#feeds.find(copy);
      if (copy === undefined || feed === undefined) continue;
      if (isAway(localPeer.view(), volume)) void feed.measureNeed();
      const verification = engine.verifierOf(copy)?.fact;
      facts[volume.id] = { copy, ...feed.fact, ...(verification && { verification }) };
    }
    if (dequal(facts, this.#reported)) return;
    this.#reported = facts;
    report(facts);
  }

  /** Lets the engine forget copies that have left this peer. */
  async collect(): Promise<void> {
    const { localPeer, engine } = this.#parts;
    const places = [...volumesById(localPeer.view().apps).values()].flatMap((volume) => {
      if (volume === null) return [];
      return holdersOf(volume).concat(seedOf(volume) ?? []);
    });
    const sources = new Set(places.flatMap(({ peer, copy }) => (peer === localPeer.self ? copy : [])));
    if (!dequal(sources, this.#sources)) await engine.collect(sources);
    this.#sources = sources;
  }

  /** The slots that would run here if the volume came. */
  slotsOf(owned: OwnedVolume): readonly WantedSlot[] {
    const { localPeer } = this.#parts;
    const view = localPeer.view();
    if (whyNotRunOn(view, localPeer.peers(), owned, localPeer.self) !== null) return [];
    return tiedUsers(view, owned)
      .flatMap(({ app, type }) => knownSlots(view, app).find((slot) => slot.type === type) ?? [])
      .map((slot) => slotOn(slot, process.arch));
  }

  /** The volumes take turns, so that the budget holds for all of them together. */
  #verify(): void {
    const { localPeer, engine, tasks } = this.#parts;
    const waiting = mirroredIn(localPeer.view().apps)
      .flatMap(
        ({ volume }) => (volume.hold === null && engine.verifierOf(mirrorOf(volume)?.copy ?? '')) || [],
      )
      .filter(({ hasWork }) => hasWork);
    const next = waiting[(this.#steps += 1) % waiting.length];
    if (next !== undefined) tasks.run('verify a mirror', () => next.step());
  }

  #dropSpare(): void {
    const { localPeer, engine, tasks } = this.#parts;
    const [view, now, before] = [localPeer.view(), performance.now(), this.#dropAt];
    this.#dropAt = new Map();
    for (const held of engine.held()) {
      const volume = volumesById(view.apps).get(held.volume);
      const need = needOf(view, localPeer.peers(), localPeer.self, held, localPeer.trashTime());
      const wasNamed =
        before.get(held.copy) === 0 || (volume != null && mirrorOf(volume)?.copy === held.copy);
      let at = wasNamed ? 0 : now + SPARE_MS;
      if (need !== 'needed')
        at = Math.min(before.get(held.copy) ?? at, need === 'none' ? now + AGAIN_MS : at);
      const isDue = need !== 'needed' && now >= at;
      this.#dropAt.set(held.copy, isDue ? now + AGAIN_MS : at);
      if (isDue) tasks.run('delete a mirror', () => engine.drop(held.volume));
    }
  }

  #prepareSlugs(): void {
    const { localPeer, prepare, tasks, closing, log } = this.#parts;
    const held = mirroredIn(localPeer.view().apps).filter(
      ({ volume }) => mirrorOf(volume)?.peer === localPeer.self,
    );
    const slots = held.flatMap((owned) => this.slotsOf(owned));
    this.#prepareAt = new Map(slots.map(({ slug }) => [slug, this.#prepareAt.get(slug) ?? 0]));
    for (const slot of slots) {
      if (performance.now() < (this.#prepareAt.get(slot.slug) ?? 0)) continue;
      this.#prepareAt.set(slot.slug, Infinity);
      tasks.run('warm slug', () =>
        prepare(slot).catch((err: unknown) => {
          if (!closing.aborted) log.info({ slug: slot.slug, err }, 'failed to prefetch slug');
          this.#prepareAt.set(slot.slug, performance.now() + AGAIN_MS);
        }),
      );
    }
  }
}
