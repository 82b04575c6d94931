import type { ErrorRecord } from '../errors.ts';
import type { DockerFact, DiskFact, OneOffFact, Reach, TookOneOff, UnsentFact } from '../facts.ts';
import type { AppId, BlobId, DynoId, PeerId, VolumeId } from '../ids.ts';
import type { Command, CommandContext } from '../ledger/command.ts';
import type { DynoEvent } from '../dynos/life/types.ts';
import type { SeatEvent } from '../network/floating/seat.ts';
import type { PortState, RouterState } from '../hosts/membership/types.ts';
import type { LinkEnd } from '../interfaces/mesh.ts';
import type { GossipMessage, PeerMessage } from './messages.ts';
import type { MirrorFact } from '../lib/reports/mirror.ts';
import type { Mount } from '../dynos/leases/volume-lease.ts';
import type { Stance } from '../data/live-copies/stance.ts';
import type { StopOrder } from '../network/routing/stop-request.ts';

/** Every input to the state machine. Nothing else changes a peer's state. */
export type PeerEvent =
  /** The timer requested by `nextWake` fired. Waking early is harmless. */
  | { readonly tag: 'wake' }
  /** `end` is absent if the link is relayed through another member. */
  | { readonly tag: 'connected'; readonly peer: PeerId; readonly end?: LinkEnd }
  | { readonly tag: 'disconnected'; readonly peer: PeerId }
  /** The full set of members that have only a relayed link, each mapped to its relay. */
  | { readonly tag: 'relayed'; readonly links: Readonly<Record<PeerId, PeerId>> }
  | { readonly tag: 'message'; readonly from: PeerId; readonly message: PeerMessage }
  | { readonly tag: 'gossip'; readonly from: PeerId; readonly message: GossipMessage }
  /** A message could not be sent, although the link is up. */
  | { readonly tag: 'unsent'; readonly fact: UnsentFact }
  /** Membership ops from another peer, sent when either side does not recognise the other as a member. */
  | { readonly tag: 'standing'; readonly from: PeerId; readonly ops: readonly Uint8Array[] }
  /** Connecting to a member failed at all of its known addresses. */
  | { readonly tag: 'missed'; readonly peer: PeerId }
  | { readonly tag: 'ports'; readonly peer: PeerId; readonly agent: PortState; readonly router: PortState }
  | { readonly tag: 'router'; readonly peer: PeerId; readonly found: RouterState }
  /** A write request to this peer. Each `id` gets exactly one `answer` effect. */
  | {
      readonly tag: 'command';
      readonly id: string;
      readonly command: Command;
      readonly context: CommandContext;
    }
  /** An event for a local dyno, from the runtime, the slug store or the router. */
  | { readonly tag: 'dyno'; readonly dyno: DynoId; readonly event: DynoEvent }
  /** This peer's router has requests or connections for these apps. */
  | { readonly tag: 'activity'; readonly apps: readonly AppId[] }
  | { readonly tag: 'blobs'; readonly held: readonly BlobId[] }
  | { readonly tag: 'oneOffs'; readonly list: readonly OneOffFact[]; readonly took: readonly TookOneOff[] }
  /** A one-off dyno with volumes is about to start. For an adopted one, see `AdoptedDyno.leasedUntil`. */
  | {
      readonly tag: 'mounted';
      readonly dyno: DynoId;
      readonly mounts: readonly Mount[];
      readonly leasedUntil?: number;
    }
  /** That dyno has exited or failed to start. */
  | { readonly tag: 'unmounted'; readonly dyno: DynoId; readonly hasExited: boolean }
  | { readonly tag: 'load'; readonly load: number }
  /** This host's addresses changed. */
  | { readonly tag: 'addresses'; readonly reach: Reach }
  /** A report from this host on a floating address. */
  | { readonly tag: 'floating'; readonly address: string; readonly event: SeatEvent }
  /** The agent is about to exit. Other peers should take the cluster's floating addresses. */
  | { readonly tag: 'yieldAddresses' }
  /** A new measurement of the host's disk and memory use. */
  | { readonly tag: 'resources'; readonly disk: DiskFact; readonly memoryUsedMiB: number }
  /** This agent's event loop stalled for `ms`. */
  | { readonly tag: 'lag'; readonly ms: number }
  /** The disk is full, or has space again (`error` is null). */
  | { readonly tag: 'storage'; readonly error: ErrorRecord | null }
  /** The runtime became available or unavailable, for example because Docker stopped. */
  | { readonly tag: 'runtime'; readonly on: boolean; readonly reason: string }
  /** One sentence that describes how this peer isolates dynos. */
  | { readonly tag: 'isolation'; readonly sentence: string }
  | { readonly tag: 'docker'; readonly fact: DockerFact }
  | { readonly tag: 'mirrors'; readonly facts: Readonly<Record<string, MirrorFact>> }
  | { readonly tag: 'folders'; readonly states: Readonly<Record<string, string>> }
  /** `lasts` is set if a user requested the change, which then persists across agent restarts. */
  | { readonly tag: 'draining'; readonly on: boolean; readonly lasts?: boolean }
  /** This peer's votes on a volume's mirror have changed, or are about to. */
  | { readonly tag: 'stance'; readonly volume: VolumeId; readonly base: string; readonly stance: Stance }
  /** All orders that bind this host now. */
  | { readonly tag: 'stopOrders'; readonly orders: readonly StopOrder[] }
  /** Tell all peers that this agent will exit soon. */
  | { readonly tag: 'closing'; readonly why: 'shutdown' | 'restart' }
  /** Stop every dyno here, whether or not another peer has taken over. */
  | { readonly tag: 'stopAll' }
  /** Tell all peers that this one is leaving. */
  | { readonly tag: 'leave' };
