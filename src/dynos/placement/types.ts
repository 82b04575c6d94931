import type { AppId, BlobId, DynoId, PeerId, ProcessType, ReleaseId, SlotKey, VolumeId } from '../../ids.ts';
import type { ContainerRules } from '../../ledger/containers/container-of.ts';
import type { DynoFact, PeerFacts, Verdict } from '../../facts.ts';
import type { HealthCheck } from '../../ledger/health-checks/check-types.ts';
import type { Pin } from '../../ledger/apps/app-types.ts';
import type { SlugTimeouts } from '../../ledger/containers/slug-timeouts.ts';

/** One dyno position that the formation requires, such as `web.1`, with the generation it should run. */
export type WantedSlot = {
  readonly slot: SlotKey;
  readonly app: AppId;
  readonly type: ProcessType;
  readonly index: number;
  /** The dyno gets a port and is up once it listens on it. True for `web` and for types with an internal port. */
  readonly listens: boolean;
  /** UDP is published to the dyno's $PORT, so it gets one even if it does not listen. */
  readonly hasUdpPort?: true;
  /** The dyno binds a port whose number is the same at every start. */
  readonly hasFixedPort?: true;
  /** A slug's setting `port`. An image has it in `container`. Read its effect on placement with `inRuntime`. */
  readonly port?: number;
  /** The setting `loopback`. */
  readonly isLoopback?: true;
  readonly release: ReleaseId;
  readonly generation: string;
  readonly size: string;
  /** What each dyno reserves. */
  readonly memoryMiB: number;
  /** The size does not apply; see `room.ts`. */
  readonly isUnsized?: true;
  /** The free disk space required on a peer that does not have the slug yet. */
  readonly diskMiB: number;
  readonly command: string;
  readonly arch: string;
  readonly slug: BlobId;
  /** The layers below the slug, as stored. Read them with `blobsOfSlot`. */
  readonly layers: readonly BlobId[];
  /** What differs on other architectures. Read it with `slotOn`. */
  readonly variants?: readonly Pick<WantedSlot, 'arch' | 'slug' | 'layers' | 'diskMiB' | 'command'>[];
  readonly format: 'slug' | 'image';
  /** The app is in a group, whose service names need a container. */
  readonly isInGroup?: true;
  /** The app is an isolated copy, which needs a container too. */
  readonly isIsolated?: true;
  /** Absent for the default stack, and for container images, which have none. */
  readonly stack?: string;
  /** The stack image, once a host has chosen it; see `src/peer/patches/choose-root.ts`. */
  readonly root?: BlobId;
  readonly container?: ContainerRules;
  /** Only for a slug. An image has them in `container`. */
  readonly timeouts?: SlugTimeouts;
  /** See `SlugRef`. */
  readonly isForDocker?: true;
  /** Absent if the dyno has a network to itself. */
  readonly network?: SlotNetwork;
  /** The volumes to mount. The slot runs only on the peer that has them all, and only while none is `stopped`. */
  readonly volumes: readonly SlotVolume[];
  /** The dyno serves one copy of a volume that has roles; see `seat-slots.ts`. */
  readonly isSeat?: true;
  /** The dyno runs only under a lease; see `src/dynos/leases/lease.ts`. */
  readonly singleton?: true;
  readonly pin?: SlotPin;
  /** The dyno is up only once it passes these health checks. Never empty. */
  readonly checks?: readonly HealthCheck[];
  /** The same slot with the last live release, while this one is unproven; see `renew-unproven.ts`. */
  readonly fallback?: WantedSlot;
  /** The release was forced and has failed, so dynos of other releases stop without a successor. */
  readonly isForced?: true;
};

/** See `shared-networks.ts`. */
export type SlotNetwork =
  | { readonly tag: 'host' | 'sidecar' }
  /** `sidecars` has one slot of each type that should run, as if it needed no lender. */
  | { readonly tag: 'lender'; readonly sidecars: readonly WantedSlot[] };

/** A pin, with the name and standing of its peer. */
export type SlotPin = Pin & { readonly name: string; readonly isRemoved: boolean };

export type SlotVolume = {
  readonly volume: VolumeId;
  readonly name: string;
  readonly peer: PeerId;
  /** The peer's name in the ledger. A host that is down may have no facts. */
  readonly host?: string | undefined;
  readonly copy: string;
  readonly path: string;
  /** See `Volume.links`. */
  readonly links?: readonly string[];
  /** The volume has a share, so it needs Docker. */
  readonly isShared?: true;
  readonly isReadOnly?: true;
  /** The dyno has a guard, so the volume can begin to fail over without a restart. */
  readonly isGuarded?: true;
  /** The volume fails over, so the dyno has a guard and may need a lease; see `src/data/live-copies/pledge.ts`. */
  readonly isLeased?: true;
  /** The name of the volume's app, if it is not the dyno's. */
  readonly owner?: string;
  /** Why the volume's dynos must not run now, completing `Its volume "data" …`; null if they may run. */
  readonly stopped: string | null;
  /** It is stopped only until its files are packed. */
  readonly isInBackup?: true;
  /** The peer that had it before. Whatever a dyno still writes there goes to the trash. */
  readonly left?: PeerId;
};

export type PlacementPeer = {
  /** How much later its claims may arrive because of a long link. */
  readonly lagMs?: number;
  readonly facts: PeerFacts;
  readonly verdict: Verdict;
  /** When our verdict on the peer last changed, in mono ms. */ readonly verdictAt: number;
};

export type PlacementInput = {
  readonly me: PeerId;
  readonly wanted: readonly WantedSlot[];
  /** The slots of sleeping apps. They get no dynos, but their slugs are kept ready. */
  readonly asleep?: readonly WantedSlot[];
  /** Every member with known facts, self included (self's facts are up to date and `alive`). */
  readonly peers: readonly PlacementPeer[];
  readonly members: number;
  /** Whether a new local dyno would have to wait for the lease of a volume, and a majority may still grant it. */
  readonly lacksLease?: (slot: WantedSlot) => boolean;
  /** Whether a new dyno in a slot with a `fallback` must answer well before it gets visitors. */
  readonly isAsked?: (slot: WantedSlot) => boolean;
  /** The local dynos of unproven releases whose start takes long. */
  readonly late?: ReadonlySet<DynoId>;
  /** The slot on each stack image that a start here may get. */
  readonly onEachRoot?: (slot: WantedSlot) => readonly WantedSlot[];
  /** See `near-database.ts`. */
  readonly databaseHosts?: (slot: WantedSlot) => readonly PeerId[];
};

/** What this peer should do now. */
export type PlacementAction =
  /** Start a dyno here: for a free slot, a takeover, or (with `replaces`) the next generation of a local dyno. */
  | {
      readonly tag: 'start';
      readonly slot: WantedSlot;
      readonly replaces: DynoId | null;
      readonly usedMiB?: number;
    }
  /** Stop a local dyno gracefully. */
  | {
      readonly tag: 'stop';
      readonly dyno: DynoId;
      readonly slot: SlotKey;
      readonly why: 'unwanted' | 'replaced' | 'duplicate' | 'moved';
    }
  /** Ask a local dyno for `/`. */
  | { readonly tag: 'ask'; readonly dyno: DynoId; readonly slot: SlotKey; readonly old?: DynoId }
  /** Prefetch the slot's slug, because this peer is next in line to take the slot over. */
  | { readonly tag: 'warm'; readonly slot: WantedSlot };

/** Why a slot has no dyno anywhere, for `ps`. */
export type Unplaced = {
  readonly slot: SlotKey;
  readonly tag: UnplacedTag;
  /** For people. Code decides by `tag`. */
  readonly reason: string;
  /** The peers whose state is in the way. */
  readonly peers: readonly PeerId[];
  /** Present while a host that is down still keeps the slot: until when, in mono ms. */
  readonly heldUntil?: number;
};

/**
 * - `outgrown`: the old dyno runs on, but no host has what the next one needs
 * - `normal-wait`: a wait for a lease that ends without help, unlike `lease`
 */
export type UnplacedTag =
  | 'no-host'
  | 'pinned'
  | 'volume'
  | 'backup'
  | 'folder'
  | 'braked'
  | 'outgrown'
  | 'lease'
  | 'normal-wait';

export type Claim = { readonly peer: PeerId; readonly fact: DynoFact };
