import { expect, test } from 'vitest';
import {
  agreesToTurn,
  planUpgrade,
  votersOf,
  type UpgradeHost,
} from '../../src/ledger/upgrades/plan-upgrade.ts';
import type { UpgradeStage } from '../../src/ledger/upgrades/upgrade-types.ts';
import { appId } from '../ledger/builders.ts';
import { LedgerStage, STAGE_SEEDS, type StageHost } from './ledger-stage.ts';

const target = { id: appId(9), version: '2.0.0', bundles: {}, mayDowngrade: false };

function report({ peer }: StageHost, stage: UpgradeStage): void {
  peer.run({ type: 'upgrade.report', peer: peer.id, report: { upgrade: target.id, stage, note: '' } });
}

function seenBy(stage: LedgerStage, host: StageHost): readonly UpgradeHost[] {
  const reached = stage.reachedBy(host);
  return stage.hosts.map((each) => ({
    peer: each.peer.id,
    verdict: reached.includes(each) ? 'alive' : 'down',
  }));
}

/** Follows agent/hosts/upgrades/follow-upgrades.ts. Returns whether the host restarts. */
function takesTurn(stage: LedgerStage, host: StageHost): boolean {
  const { id, view } = host.peer;
  if (view.upgrade === null) return false;
  const move = planUpgrade(view.upgrade, id, seenBy(stage, host));
  if (move === 'prepare' || move === 'withdraw') report(host, 'ready');
  if (move === 'claim') report(host, 'switching');
  const voters = stage.hosts.filter(({ peer }) => votersOf(id, seenBy(stage, host)).includes(peer.id));
  const agrees = (voter: StageHost): boolean =>
    voter.peer.view.upgrade !== null && agreesToTurn(voter.peer.view.upgrade, id, seenBy(stage, voter));
  return move === 'ask' && voters.every(agrees);
}

test.each(STAGE_SEEDS)('hosts in reach take turns, and the upgrade ends after faults (seed %i)', (seed) => {
  const stage = new LedgerStage(seed, (founder) => void founder.run({ type: 'upgrade.set', target }));
  const outcome = seed % 3 === 0 ? 'failed' : 'done';
  const trials = new Map<StageHost, 'running' | UpgradeStage>();
  const act = (host: StageHost): void => {
    if (trials.get(host) === 'running') {
      if (stage.random.chance(0.6)) return;
      trials.set(host, outcome);
      report(host, outcome);
    } else if (takesTurn(stage, host)) {
      expect(trials.has(host)).toBe(false);
      for (const other of stage.reachedBy(host)) expect([undefined, 'done']).toContain(trials.get(other));
      trials.set(host, 'running');
    }
  };
  stage.play(stage.random.int(5, 30), 1_000, act);
  stage.heal();
  stage.play(60, 1_000, act);

  expect(trials.size).toBeGreaterThanOrEqual(outcome === 'done' ? stage.hosts.length : 1);
  for (const { peer } of stage.hosts) {
    const stages = stage.hosts.map((host) => peer.view.upgrade?.reports.get(host.peer.id)?.stage ?? 'ready');
    expect(stages).toEqual(stage.hosts.map((host) => (trials.has(host) ? outcome : 'ready')));
  }
});
