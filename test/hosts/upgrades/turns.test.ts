import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { missingPackages, upgradeResource } from '../../../src/api/hosts/upgrade.ts';
import type { PeerFacts } from '../../../src/facts.ts';
import type { BlobId } from '../../../src/ids.ts';
import {
  agreesToTurn,
  planUpgrade,
  votersOf,
  type UpgradeHost,
} from '../../../src/ledger/upgrades/plan-upgrade.ts';
import type { Upgrade, UpgradeStage } from '../../../src/ledger/upgrades/upgrade-types.ts';
import { cluster, sync, type TestPeer } from '../../ledger/builders.ts';

const target = {
  id: '5f0c1d52-7c53-4a0e-9d55-0d6f3b1c2a10',
  version: '2.0.0',
  bundles: {},
  mayDowngrade: false,
};
const upgradeAt = (peer: TestPeer): Upgrade => peer.view.upgrade as Upgrade;
const hostOf = ({ signer }: TestPeer): UpgradeHost => ({ peer: signer.peer, verdict: 'alive' });

function report(peer: TestPeer, stage: UpgradeStage): void {
  peer.run({
    type: 'upgrade.report',
    peer: peer.signer.peer,
    report: { upgrade: target.id, stage, note: '' },
  });
}

function upgrading(): readonly [TestPeer, TestPeer, TestPeer] {
  const peers = cluster(3) as [TestPeer, TestPeer, TestPeer];
  peers[0].run({ type: 'upgrade.set', target });
  sync(...peers);
  return peers;
}

test('despite late ops and rival claims, one host restarts at a time, and none after a failure', () => {
  const index = fc.constantFrom(0, 1, 2);
  const events = fc.array(fc.tuple(index, index), { minLength: 30 });
  const property = fc.property(
    fc.subarray([0, 1, 2] as const),
    events,
    fc.boolean(),
    (claims, schedule, isBroken) => {
      const peers = upgrading();
      const hosts = peers.map(hostOf);
      const restarting = new Set<TestPeer>();
      let restarts = 0;
      const act = (peer: TestPeer): void => {
        if (restarting.delete(peer)) return report(peer, isBroken ? 'failed' : 'done');
        const move = planUpgrade(upgradeAt(peer), peer.signer.peer, hosts);
        if (move === 'prepare' || move === 'withdraw') report(peer, 'ready');
        if (move === 'claim') report(peer, 'switching');
        if (
          move !== 'ask' ||
          !peers.every((other) => agreesToTurn(upgradeAt(other), peer.signer.peer, hosts))
        )
          return;
        restarts += 1;
        expect(restarting.add(peer).size).toBe(1);
      };
      for (const n of claims) report(peers[n], 'switching');
      for (const [to, from] of schedule) {
        peers[to].receive(peers[from].ops);
        act(peers[to]);
      }
      for (let round = 0; round < 12; round += 1) {
        sync(...peers);
        peers.forEach(act);
      }
      expect(restarts).toBe(isBroken ? 1 : 3);
    },
  );
  fc.assert(property, { seed: 1, numRuns: 40 });
});

test('passes over hosts that are off, but waits for one that was lost in its turn', () => {
  const [self, off, gone] = upgrading();
  const hosts: readonly UpgradeHost[] = [
    hostOf(self),
    { ...hostOf(off), verdict: 'down' },
    { ...hostOf(gone), verdict: 'gone' },
  ];
  report(self, 'ready');
  expect(planUpgrade(upgradeAt(self), self.signer.peer, hosts)).toBe('claim');
  expect(votersOf(self.signer.peer, hosts)).toEqual([]);
  const shown = upgradeResource(
    self.view,
    hosts.map((host) => ({ ...host, facts: null })),
  );
  expect(shown.hosts.map(({ state }) => state).toSorted()).toEqual(['offline', 'offline', 'ready']);
  report(off, 'switching');
  sync(self, off);
  expect(planUpgrade(upgradeAt(self), self.signer.peer, hosts)).toBe('wait');
});

test('shows a host that fell back after its upgrade as reverted', () => {
  const [self] = upgrading();
  report(self, 'done');
  const stateOn = (version: string): string | undefined =>
    upgradeResource(self.view, [{ ...hostOf(self), facts: { version } as PeerFacts }]).hosts[0]?.state;
  expect(['1.9.0', '2.0.0', '2.1.0'].map(stateOn)).toEqual(['reverted', 'done', 'done']);
});

test('does not call a host reverted on the last facts of its former agent', () => {
  const [self] = upgrading();
  report(self, 'done');
  const facts = { version: '1.9.0', closing: 'restart' } as PeerFacts;
  expect(upgradeResource(self.view, [{ ...hostOf(self), facts }]).hosts[0]?.state).toBe('done');
});

test('names the package that an upgrade lacks, and only the hosts that need it', () => {
  const hosts = [
    { name: 'ash', arch: 'x64', version: '1.0.0' },
    { name: 'birch', arch: 'x64', version: '2.0.0' },
    { name: 'cedar', arch: 'arm64', version: '1.0.0' },
    { name: 'elm', arch: null, version: null },
  ];
  expect(missingPackages({ ...target, bundles: { arm64: 'a' as BlobId } }, hosts)).toEqual([
    expect.stringMatching(/skips "ash": .* kith_2\.0\.0_amd64\.deb$/),
  ]);
});
