/*
 * Hosts take turns without a leader. A host claims its turn with a `switching` report, and restarts only after every
 * live peer has agreed. A peer with a claim agrees to no other, so two hosts that reach each other never both restart.
 */
import type { Verdict } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import type { Upgrade, UpgradeStage } from './upgrade-types.ts';

/** A current member, as one peer sees it. */
export type UpgradeHost = { readonly peer: PeerId; readonly verdict: Verdict };

export type UpgradeMove = 'rest' | 'prepare' | 'wait' | 'claim' | 'withdraw' | 'ask';

export function planUpgrade(upgrade: Upgrade, self: PeerId, hosts: readonly UpgradeHost[]): UpgradeMove {
  const stageOf = (peer: PeerId): UpgradeStage | undefined => upgrade.reports.get(peer)?.stage;
  const own = stageOf(self);
  if (isFinal(own)) return 'rest';
  if (isHalted(upgrade, hosts)) return own === 'switching' ? 'withdraw' : 'rest';
  if (own === undefined) return 'prepare';
  // The claim of a lost host still counts, because the new version may be what brought it down.
  const rivals = hosts.filter(({ peer }) => peer !== self && stageOf(peer) === 'switching');
  if (own === 'switching' && rivals.some(({ peer }) => peer < self)) return 'withdraw';
  const isUnsettled = hosts.some(({ verdict }) => verdict === 'restarting' || verdict === 'unreachable');
  if (rivals.length > 0 || isUnsettled) return 'wait';
  if (own === 'switching') return 'ask';
  // All live hosts prepare first. A restart then interrupts no download, and a bad bundle stops the upgrade early.
  const isBehind = votersOf(self, hosts).some(
    (peer) => stageOf(peer) === undefined || (stageOf(peer) === 'ready' && peer < self),
  );
  return isBehind ? 'wait' : 'claim';
}

/** The peers that must agree before `self` restarts. */
export function votersOf(self: PeerId, hosts: readonly UpgradeHost[]): readonly PeerId[] {
  return hosts.filter(({ peer, verdict }) => peer !== self && verdict === 'alive').map(({ peer }) => peer);
}

/** A peer agrees once it has stored the asker's claim, and knows of no other claim and no failure. */
export function agreesToTurn(upgrade: Upgrade, asker: PeerId, hosts: readonly UpgradeHost[]): boolean {
  const claims = hosts.filter(({ peer }) => upgrade.reports.get(peer)?.stage === 'switching');
  return !isHalted(upgrade, hosts) && claims.length === 1 && claims[0]?.peer === asker;
}

export function isFinal(stage: UpgradeStage | undefined): boolean {
  return stage === 'done' || stage === 'skipped' || stage === 'failed';
}

function isHalted({ reports }: Upgrade, hosts: readonly UpgradeHost[]): boolean {
  return hosts.some(({ peer }) => reports.get(peer)?.stage === 'failed');
}
