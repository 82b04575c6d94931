import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { rejoinWith, takeSavedGrant } from '../../agent/boot/joining/join.ts';
import { useStagedLedger } from '../../agent/boot/joining/staged-ledger.ts';
import { formatInvite } from '../../src/peer/invite-token.ts';
import { tempDir } from '../helpers/temp-dir.ts';

const dirAt = (path: string) =>
  ({
    path,
    grant: join(path, 'grant'),
    store: join(path, 'store'),
    snapshots: join(path, 'snapshots'),
  }) as never;

test.for<{
  host: string;
  apps?: string[];
  peers?: string[];
  state?: string;
  cluster?: string;
  outcome: string;
}>([
  { host: 'is empty', outcome: 'joins without' },
  { host: 'has an app', apps: ['blog'], outcome: 'stays with' },
  { host: 'has a peer', peers: ['other'], outcome: 'stays with' },
  { host: 'was removed from another cluster', apps: ['blog'], state: 'removed', outcome: 'stays with' },
  { host: 'returns to its cluster', apps: ['blog'], state: 'removed', cluster: 'b', outcome: 'joins with' },
])(
  'a host that $host $outcome its ledger',
  async ({ apps = [], peers = [], state = 'member', cluster = 'c', outcome }) => {
    await using temp = await tempDir();
    const [dir, store] = [dirAt(temp.path), join(temp.path, 'store')];
    mkdirSync(store);
    const localPeer = {
      self: 'self',
      view: () => ({
        cluster: cluster.repeat(26),
        names: new Set(apps),
        members: new Map([['self', { state }]]),
      }),
      peers: () => ['self', ...peers],
      twins: () => ({ copyOf: null }),
    };
    const token = formatInvite({
      cluster: 'b'.repeat(26),
      invite: 'i1',
      secret: 's',
      addrs: [],
      expiresAt: 0,
    });
    const parts = {
      localPeer,
      dir,
      mesh: { join: async () => ({}) },
      store: { getRecord: async () => null },
      startOver: () => {},
    };
    await rejoinWith(token, parts as never).catch((error: unknown) =>
      expect(error).toMatchObject({ code: 'conflict' }),
    );
    const grant = await takeSavedGrant(dir);
    expect(`${grant === null ? 'stays' : 'joins'} ${existsSync(store) ? 'with' : 'without'}`).toBe(outcome);
  },
);

test('a restored ledger survives a repeat of the switch to it', async () => {
  await using temp = await tempDir();
  for (const path of ['store/old', 'restore/name/store/restored'])
    mkdirSync(join(temp.path, path), { recursive: true });
  for (const name of ['name', 'name']) await useStagedLedger(dirAt(temp.path), name);
  expect(readdirSync(join(temp.path, 'store'))).toEqual(['restored']);
});
