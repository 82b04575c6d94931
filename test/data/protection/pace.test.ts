import { expect, test } from 'vitest';
import { liveCopyOf } from '../../../src/api/survival/live-copy.ts';
import { DEFAULT_POLICY, policyOf } from '../../../src/ledger/protection/policy.ts';
import { changedPolicy } from '../../../src/data/protection/changed-policy.ts';
import { resetChoices } from '../../../src/data/protection/choices.ts';
import { inSync } from '../../../src/data/roles/changes.ts';
import { app, Scene } from './scene.ts';

const waitOf = (scene: Scene) =>
  liveCopyOf(scene.ledger.view, scene.peers, { app: scene.ledger.app(), volume: scene.volume() })
    ?.failover_wait_seconds;

test('an older cluster gets a pace only by naming one', () => {
  for (const change of [{ enabled: true }, { enabled: false }, { failover: true }, { keep: 3 }])
    expect(changedPolicy(policyOf({}), change)).not.toHaveProperty('pace');
  expect(changedPolicy(policyOf({}), { pace: 'patient' })).toMatchObject({
    hasFailover: true,
    pace: 'patient',
  });
});

test('failover=on returns a fast cluster to the default, and other settings leave it fast', () => {
  const fast = changedPolicy(DEFAULT_POLICY, { pace: 'fast' });
  expect(changedPolicy(fast, { failover: true })).toEqual(DEFAULT_POLICY);
  for (const change of [{ enabled: true }, { failover: false }, { keep: 3 }])
    expect(changedPolicy(fast, change).pace).toBe('fast');
});

test('--failover auto shortens the wait until the app is reset to the policy', () => {
  const scene = new Scene(3, ['data', 'files']).settle();
  scene.replicate({});
  expect(waitOf(scene)).toBe(300);
  scene.replicate({ failover: 'auto' });
  expect(waitOf(scene)).toBe(30);
  for (const command of resetChoices(scene.ledger.view, scene.ledger.app())) scene.ledger.run(command);
  expect(waitOf(scene)).toBe(300);
});

test('a live copy shows the wait in force rather than the wanted one', () => {
  const scene = new Scene(3).settle();
  expect(waitOf(scene)).toBe(300);
  const { id, mirror } = scene.volume();
  const roles = { ...inSync(mirror!.roles!, scene.id(2)), waitMs: 30_000 };
  scene.ledger.run({ type: 'volume.mirror-roles', app, volume: id, base: mirror!.base, roles });
  expect(waitOf(scene)).toBe(30);
});
