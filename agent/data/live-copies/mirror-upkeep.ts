import { dequal } from 'dequal';
import type { VolumeId } from '../../../src/ids.ts';
import type { HeldMirror, MirrorEngine, MirrorVerifier } from '../../../src/interfaces/mirrors.ts';
import { holdersOf, mirrorOf, seedOf, writerOf } from '../../../src/ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../../src/ledger/volumes/tied-volumes.ts';
import {
  heldFact,
  needOf,
  seedName,
  volumesById,
  withSeeds,
} from '../../../src/data/live-copies/held-mirrors.ts';
import { needsSize, tiedUsers, whyNotRunOn } from '../../../src/data/live-copies/mirror-hosts.ts';
import { mirroredIn, REST_MS } from '../../../src/data/live-copies/plan-feeds.ts';
import type { WantedSlot } from '../../../src/dynos/placement/types.ts';
import { knownSlots } from '../../../src/dynos/placement/wanted.ts';
import type { MirrorFact } from '../../../src/lib/reports/mirror.ts';
import { UNTIL_STUCK, type KeptChore } from '../../lib/chores/chore-types.ts';
import { STANDBY_LOOK_MS } from '../../lib/standby-look.ts';
import type { Chores } from '../../lib/chores/chores.ts';
import type { MirrorKeepers } from './mirror-keepers.ts';
import type { Feeds, FeedsParts } from './feeds.ts';
import type { HeldCopy } from '../../../src/data/volumes/plan-volumes.ts';
import { slotOn } from '../../../src/dynos/placement/slot-on.ts';
import { stackImagesOf } from '../../../src/ledger/cluster/stack-image.ts';

/** An interrupted move can resume for this long. */
const SPARE_MS = 3_600_000;
const AGAIN_MS = 30_000;
const AGAIN = { firstMs: AGAIN_MS, maxMs: AGAIN_MS };
/** Also the pace of verification. */
const BUSY_LOOK_MS = 1_000;
/** The lowest age that `heldFact` reports. */
const FRESH_SECONDS = 5;
const COLLECT_MS = 60_000;

type Keepers = Pick<MirrorKeepers, 'start' | 'factOf'>;
type Facts = Readonly<Record<VolumeId, MirrorFact>>;

export type MirrorUpkeepParts = FeedsParts & {
  readonly engine: MirrorEngine;
  readonly folders: { held(): readonly HeldCopy[] };
  readonly chores: Chores;
  /** Counts the changes of `engine.held()`. */
  readonly heldChanges: () => number;
  readonly report: (facts: Facts) => void;
  /** Fetches and unpacks the slot's slug. */
  readonly prepare: (slot: WantedSlot) => Promise<void>;
};

/** Reports and verifies this peer's mirrors, deletes those that nobody needs, and keeps the slugs of the others ready. */
export class MirrorUpkeep {
  readonly #parts: MirrorUpkeepParts;
  readonly #feeds: Feeds;
  readonly #keepers: Keepers;
  #looks: KeptChore | undefined;
  /** When each mirror may go, by name. One that the roles have named and dropped need not wait. */
  #dropAt = new Map<string, number>();
  /** Slugs that a host which is away may have. */
  readonly #awaited = new Set<string>();
  #steps = 0;
  #wasVerifying = false;
  #reported: Facts = {};
  #sources: ReadonlySet<string> | null = null;

  constructor(parts: MirrorUpkeepParts, feeds: Feeds, keepers: Keepers) {
    this.#keepers = keepers;
    this.#parts = parts;
    this.#feeds = feeds;
  }

  start(): void {
    const { chores, localPeer, engine, heldChanges } = this.#parts;
    const drops = chores.keepEach({
      name: 'delete former live copies',
      due: () => this.#spare(),
      workOf: ({ volume }) => ({ kind: 'volume', key: `volume/${volume}/delete a former live copy of` }),
      run: ({ volume }) => engine.drop(volume),
      untilNotDue: true,
      retry: AGAIN,
      withinMs: UNTIL_STUCK,
    });
    // Every round that arrives causes a look, so the steps keep their own pace.
    const steps = chores.keep({
      name: 'verify live copies',
      isDue: () => this.#verifiers().some(isAtWork),
      keepsPace: true,
      run: () => this.#verify(),
      everyMs: BUSY_LOOK_MS,
      withinMs: UNTIL_STUCK,
    });
    this.#looks = chores.keep({
      name: 'report on live copies',
      watch: () => [localPeer.view().apps, heldChanges()],
      run: () => {
        this.#keepers.start();
        this.#report();
        this.#joinWalks();
        steps.wake();
        drops.wake();
      },
      everyMs: () => this.#lookMs(),
      retry: { firstMs: BUSY_LOOK_MS, maxMs: REST_MS },
      withinMs: UNTIL_STUCK,
    });
    chores.keepEach({
      name: 'fetch slugs for live copies',
      watch: () => [localPeer.view()],
      due: () =>
        mirroredIn(localPeer.view().apps)
          .filter(({ volume }) => mirrorOf(volume)?.peer === localPeer.self)
          .flatMap((owned) => this.slotsOf(owned)),
      workOf: ({ app, type }) =>
        `prepare ${type} of "${localPeer.view().apps.get(app)?.name}" for a failover`,
      inputsOf: ({ slug, app }) => [slug, stackImagesOf(localPeer.view(), app)],
      run: (slot) => this.#prepare(slot),
      everyMs: ({ slug }) => (this.#awaited.has(slug) ? AGAIN_MS : STANDBY_LOOK_MS),
      retry: AGAIN,
      withinMs: UNTIL_STUCK,
    });
    chores.keep({
      name: 'delete the indexes of former live copies',
      run: () => this.#collect(),
      firstMs: COLLECT_MS,
      everyMs: COLLECT_MS,
      withinMs: UNTIL_STUCK,
    });
  }

  /** Called when a verifier has got work. */
  wake(): void {
    this.#looks?.wake();
  }

  /** The copies on this peer that a user can let take over. */
  usable(): readonly HeldMirror[] {
    const { localPeer, engine, folders } = this.#parts;
    return withSeeds(localPeer.view(), engine.held(), folders.held(), Date.now());
  }

  /** Ages grow without an event, so even calm mirrors need a look. */
  #lookMs(): number {
    const facts = Object.values(this.#reported);
    if (facts.length === 0 && mirroredIn(this.#parts.localPeer.view().apps).length === 0) return Infinity;
    return facts.every(isCalm) ? REST_MS : BUSY_LOOK_MS;
  }

  #report(): void {
    const { localPeer, engine, report } = this.#parts;
    const facts: Record<VolumeId, MirrorFact> = {};
    for (const held of this.usable())
      facts[held.volume] = {
        ...heldFact(localPeer.view(), held, Date.now()),
        ...this.#keepers.factOf(held.volume),
        ...(held.lacksRoom === true && { lacksRoom: true }),
      };
    const peers = localPeer.peers();
    for (const owned of mirroredIn(localPeer.view().apps)) {
      const { volume } = owned;
      const copy = mirrorOf(volume)?.copy;
      const feed = this.#feeds.find(copy);
      if (copy === undefined || feed === undefined) continue;
      if (needsSize(localPeer.view(), peers, owned)) void feed.measureNeed();
      const verification = engine.verifierOf(copy)?.fact;
      facts[volume.id] = { copy, ...feed.fact, ...(verification && { verification }) };
    }
    if (dequal(facts, this.#reported)) return;
    this.#reported = facts;
    report(facts);
  }

  /** Lets the engine forget copies that have left this peer. */
  async #collect(): Promise<void> {
    const { localPeer, engine } = this.#parts;
    const places = [...volumesById(localPeer.view().apps).values()].flatMap((volume) => {
      if (volume === null) return [];
      return holdersOf(volume).concat(seedOf(volume) ?? []);
    });
    const sources = new Set(places.flatMap(({ peer, copy }) => (peer === localPeer.self ? copy : [])));
    // Without that index, the first feed reads all files. Its holder may be off for weeks.
    for (const { volume } of mirroredIn(localPeer.view().apps))
      if (writerOf(volume) === localPeer.self) sources.add(volume.id);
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

  #verifiers(): readonly MirrorVerifier[] {
    const { localPeer, engine } = this.#parts;
    return mirroredIn(localPeer.view().apps).flatMap(
      ({ volume }) => (volume.hold === null && engine.verifierOf(mirrorOf(volume)?.copy ?? '')) || [],
    );
  }

  #joinWalks(): void {
    const all = this.#verifiers();
    const isVerifying = all.some(isAtWork);
    if (isVerifying && !this.#wasVerifying) for (const each of all) each.joinIn();
    this.#wasVerifying = isVerifying;
  }

  /** The volumes take turns, so that the budget holds for all of them together. A verifier reports its own failures. */
  #verify(): void {
    this.#joinWalks();
    const waiting = this.#verifiers().filter(({ hasWork }) => hasWork);
    const next = waiting[(this.#steps += 1) % waiting.length];
    if (next !== undefined) this.#parts.tasks.run('verify a mirror', () => next.step());
  }

  #spare(): readonly HeldMirror[] {
    const { localPeer, engine } = this.#parts;
    const [view, now, before] = [localPeer.view(), performance.now(), this.#dropAt];
    this.#dropAt = new Map();
    return engine.held().filter((held) => {
      const volume = volumesById(view.apps).get(held.volume);
      const need = needOf(view, localPeer.peers(), localPeer.self, held, localPeer.trashTime());
      const wasNamed =
        before.get(held.copy) === 0 ||
        held.copy === seedName(held.instant?.source ?? '') ||
        (volume != null && mirrorOf(volume)?.copy === held.copy);
      let at = wasNamed ? 0 : now + SPARE_MS;
      if (need !== 'needed')
        at = Math.min(before.get(held.copy) ?? at, need === 'none' ? now + AGAIN_MS : at);
      const isDue = need !== 'needed' && now >= at;
      this.#dropAt.set(held.copy, isDue ? now : at);
      return isDue;
    });
  }

  async #prepare(slot: WantedSlot): Promise<void> {
    const { localPeer, prepare, log } = this.#parts;
    this.#awaited.delete(slot.slug);
    try {
      await prepare(slot);
    } catch (err) {
      const isAtHand = localPeer
        .peers()
        .some(({ verdict, facts }) => verdict === 'alive' && facts?.blobs.includes(slot.slug));
      if (isAtHand) throw err;
      log.info({ slug: slot.slug, err }, 'failed to prefetch slug');
      this.#awaited.add(slot.slug);
    }
  }
}

function isAtWork({ hasWork, fact }: MirrorVerifier): boolean {
  return hasWork || fact.isRunning;
}

/** Whether the fact is unlikely to change soon. */
function isCalm({ ageSeconds, sentBytes, verification, takesOverInSeconds }: MirrorFact): boolean {
  if (verification === undefined) return ageSeconds === FRESH_SECONDS && takesOverInSeconds === undefined;
  return sentBytes === undefined && !verification.isRunning && verification.verifiedAt !== null;
}
