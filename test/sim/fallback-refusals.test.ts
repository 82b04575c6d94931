import { expect, test } from 'vitest';
import { fallbackFields } from '../../src/api/deploys/fallback.ts';
import type { VolumeId } from '../../src/ids.ts';
import { uuidOf } from '../../src/lib/names/uuid-of.ts';
import { releaseProblems } from '../../src/monitoring/problems/checks/work.ts';
import { FallbackStage } from './fallback-stage.ts';

function withVolume(type: string): FallbackStage {
  const stage = new FallbackStage(1);
  const ref = { app: stage.id, volume: uuidOf('volume', 'data') as VolumeId };
  stage.do(stage.at, {
    type: 'volume.create',
    ...ref,
    name: 'data',
    place: { peer: stage.at.peer, copy: '1'.repeat(16) },
  });
  stage.do(stage.at, { type: 'volume.ready', ...ref, by: stage.at.peer, copy: '1'.repeat(16) });
  stage.do(stage.at, {
    type: 'volume.mount',
    ...ref,
    mount: { process: type, path: '/app/data' },
  });
  stage.run(40_000);
  expect(stage.running()).toEqual(['web.1 good 1', 'worker.1 good 1']);
  return stage;
}

function reboot(stage: FallbackStage): void {
  stage.at.crash('power-off');
  stage.at.start();
  stage.run(30_000);
}

test('old code never returns to a volume that newer code has opened, even while a later release is on its way', () => {
  const stage = withVolume('web');
  stage.ship('crash');
  stage.reach('failed');
  expect(fallbackFields(stage.shop, stage.newest).fallback?.state).toBe('unsafe');
  stage.visited.clear();
  reboot(stage);
  stage.set(stage.at, stage.id, 'HOPE', 1);
  stage.reach('failed');
  stage.at.runtime.faults.failsFetches = true;
  stage.ship('good');
  stage.at.disk.blobs.delete(stage.newest.slug!.id);
  reboot(stage);
  expect([...stage.visited]).toEqual([]);
});

test('web keeps the last live release if only the worker has the volume', () => {
  const stage = withVolume('worker');
  stage.ship('crash');
  stage.reach('failed');
  reboot(stage);
  expect(stage.running()).toEqual(['web.1 good 1', 'worker.1 crash 2']);
  stage.set(stage.at, stage.id, 'SECRET', 1);
  stage.reach('failed');
  expect(releaseProblems(stage.shop)[0]?.why).toContain('SECRET is not in use');
});

test('an app with a volume goes back after a bad change of its config, because the code is the same', () => {
  const stage = withVolume('web');
  const { current } = stage.shop;
  stage.at.runtime.listens = ({ slot }) => slot.release === current;
  stage.at.runtime.onStart = ({ slot, dyno }) =>
    slot.release !== current && stage.sim.clock.after(100, () => stage.at.runtime.crash(dyno));
  stage.set(stage.at, stage.id, 'BROKEN', 1);
  stage.reach('held');
  expect([stage.shop.current, stage.routed()]).toEqual([current, ['good 1']]);
});

test.each([
  ['good', 'worker 2'],
  ['late', 'good 1'],
])('a worker that crashes on its volume stays, and a %s web leaves visitors with "%s"', (flaw, serving) => {
  const stage = withVolume('worker');
  stage.flawOf = ({ type, command }) => (type === 'web' && command === 'worker 2' ? flaw : undefined);
  stage.ship('worker');
  stage.run(120_000);
  expect([stage.routed(), fallbackFields(stage.shop, stage.newest).fallback?.state]).toEqual([
    [serving],
    'unsafe',
  ]);
});
