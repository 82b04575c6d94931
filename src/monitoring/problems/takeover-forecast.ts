import { liveCopyOf } from '../../api/survival/live-copy.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { View } from '../../ledger/view.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { WAIT_MS } from '../../data/live-copies/failover-wait.ts';
import { mirrorStatus } from '../../lib/reports/mirror-status.ts';
import { preciseDuration } from '../../lib/text/duration.ts';

/**
 * What the live copy of a volume on a silent host waits for.
 * - `time`: it takes over by itself
 * - `agent`: the host's router answers, so the volume stays there
 * - `command`: only a user can let it take over
 */
export type Forecast =
  | { readonly tag: 'time'; readonly inMs: number }
  | { readonly tag: 'agent' | 'command' };

export type WaitingVolume = { readonly app: string; readonly forecast: Forecast };

/** Null unless a running host has a complete copy. */
export function forecastOf(view: View, peers: readonly PeerStatus[], owned: OwnedVolume): Forecast | null {
  const { id, mirror } = owned.volume;
  const status = mirrorStatus(peers, owned.volume);
  if (status?.ageSeconds == null) return null;
  const fact = peers.find(({ peer }) => peer === status.peer)?.facts?.mirrors?.[id];
  if (fact?.awaitsAgent === true) return { tag: 'agent' };
  if (fact?.takesOverInSeconds !== undefined) return { tag: 'time', inMs: fact.takesOverInSeconds * 1_000 };
  if (liveCopyOf(view, peers, owned)?.fails_over !== true) return { tag: 'command' };
  return { tag: 'time', inMs: status.isDamaged ? WAIT_MS.patient : (mirror?.roles?.waitMs ?? WAIT_MS.fast) };
}

/** Continues a sentence whose subject is one or more live copies. */
export function forecastText(forecast: Forecast): string {
  if (forecast.tag === 'time') return `will take over in about ${preciseDuration(forecast.inMs)}`;
  return forecast.tag === 'agent'
    ? "will not take over, because the host's router still answers. Without its agent, apps with automatic failover stop within minutes"
    : 'will not take over without a command';
}
