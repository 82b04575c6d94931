import { expect, test } from 'vitest';
import { promoteFollower } from '../../../agent/data/backups/promote-follower.ts';
import { promoteMirror } from '../../../agent/data/backups/promote-mirror.ts';
import type { PlatformError } from '../../../src/errors.ts';
import type { Verdict } from '../../../src/facts.ts';
import { blobId } from '../../ledger/builders.ts';
import { A, B, C, IN_SYNC, mirrorWith, REF, volumeStage } from '../volumes/volume-stage.ts';

const ASKED = { ...REF, backup: null, peer: null };

type Scene = {
  primary?: Verdict;
  follower?: Verdict;
  replica?: object;
  isInSync?: boolean;
  /** Relative to the newest backup. */
  ledUntilMs?: number;
  isRemoved?: boolean;
  asked?: object;
};

test.for<[string, string, Scene]>([
  ['the follower is in sync', 'promotion', {}],
  ['the primary is alive', 'backup', { primary: 'alive' }],
  ["the primary's agent restarts", 'no change', { primary: 'restarting' }],
  ['the replaced host is now the follower', 'no change', { primary: 'alive', asked: { replaces: B } }],
  ['the user names a backup', 'backup', { asked: { backup: 'b1' } }],
  ['the follower is empty', 'backup', { replica: { state: 'empty' } }],
  ["the follower's host is removed", 'backup', { isRemoved: true }],
  ["the follower's host is off", 'unavailable', { follower: 'down' }],
  ['the follower is not in sync', 'conflict', { isInSync: false }],
  ['the follower led until after the last backup', 'promotion', { isInSync: false, ledUntilMs: 60_000 }],
  ['the follower led until before the last backup', 'conflict', { isInSync: false, ledUntilMs: -60_000 }],
  ['the follower has lost writes', 'conflict', { replica: { doubt: 'behind' } }],
])('the recovery of a server, if %s: %s', async ([, expected, scene]) => {
  const { parts, report, show, ledger } = volumeStage(C);
  const kept = { peer: C, archive: blobId('archive'), bytes: 9 };
  ledger.run({ type: 'volume.backup', ...REF, backup: '0000000a' as never, kept });
  const followerLedUntil = scene.ledUntilMs && ledger.wall + scene.ledUntilMs;
  const roles = { ...IN_SYNC, isInSync: scene.isInSync ?? true };
  const view = show({
    roles,
    followerLedUntil,
    mount: { type: 'db' },
    replication: { engine: 'redis', isOn: true },
  } as never);
  if (scene.isRemoved === true)
    Object.assign(view, {
      members: new Map<string, object>([...view.members, [B, { ...view.members.get(B), state: 'removed' }]]),
    });
  const dyno = { app: REF.app, type: 'db', phase: 'up', replica: { state: 'idle', ...scene.replica } };
  report(A, {}, scene.primary ?? 'down');
  report(B, { dynos: [dyno as never] }, scene.follower);
  const forced: string[] = [];
  const replicas = { force: async (_: unknown, peer: string) => void forced.push(peer) };
  const addons = { serverApp: () => null };
  const outcome = await promoteFollower({ ...parts, addons, replicas } as never, {
    ...ASKED,
    ...scene.asked,
  }).then(
    (notes) => (notes === null ? 'backup' : forced.length > 0 ? 'promotion' : 'no change'),
    (error: PlatformError) => error.code,
  );
  expect([outcome, forced]).toEqual([expected, expected === 'promotion' ? [B] : []]);
});

test('a recovery promotes no live copy beside a running writer, and passes over none that is off', async () => {
  const { parts, report, show } = volumeStage(C);
  show({ mirror: mirrorWith() });
  const mirrors = { promote: () => Promise.reject(new Error('Promoted')) };
  const recover = () => promoteMirror({ ...parts, mirrors } as never, ASKED);
  expect(await recover()).toBeNull();
  for (const peer of [A, B]) report(peer, {}, 'down');
  await expect(recover()).rejects.toThrow('its live copy is on');
});
