import { expect, test } from 'vitest';
import type { OpId } from '../../../src/ids.ts';
import type { VolumePlace } from '../../../src/ledger/volumes/volume-types.ts';
import { withFollower } from '../../../src/data/roles/changes.ts';
import { planReturns, type HomeWatch } from '../../../src/data/volumes/plan-returns.ts';
import { A, AT_B, AT_C, B, IN_SYNC, mirrorWith, volumeStage } from './volume-stage.ts';

test('a second copy that leaves a healthy home counts as one failure', () => {
  const { show, parts } = volumeStage();
  let watch: HomeWatch = new Map();
  const causes = (copy: VolumePlace, by = 'first') => {
    const view = show({
      mirror: mirrorWith(withFollower(IN_SYNC, copy)),
      home: { peer: B, cause: 'found', by: by as OpId },
    });
    const sight = { view, peers: parts.localPeer.peers(), clientsOf: () => [] };
    const plan = planReturns(watch, sight, A, { mono: 0, wall: 0 });
    watch = plan.watch;
    return plan.records.map(({ home }) => home.cause);
  };
  expect([causes(AT_C), causes(AT_B), causes(AT_C), causes(AT_C, 'second')]).toEqual([
    [],
    [],
    ['failed'],
    [],
  ]);
});
