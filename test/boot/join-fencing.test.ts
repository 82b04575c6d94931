import { expect, onTestFinished, test } from 'vitest';
import { openDataDir } from '../../agent/boot/data-dir.ts';
import { finishJoin } from '../../agent/boot/joining/finish-join.ts';
import { decodeMessage, encodeMessage } from '../../agent/peer/wire.ts';
import { openStore } from '../../agent/hosts/store/store.ts';
import { serveOps } from '../../agent/hosts/sync/op-stream.ts';
import { electorateId } from '../../src/dynos/leases/electorate.ts';
import { createSigner } from '../../src/ledger/signing.ts';
import { checkCopied } from '../../src/hosts/sync/check-copied.ts';
import { WatchedDisk } from '../helpers/watched-disk.ts';
import { appId, CLUSTER, cluster, createApp } from '../ledger/builders.ts';
import { log, memberOf, startPeer } from '../hosts/mesh/peers.ts';
import type { Bid } from '../../src/dynos/leases/lease.ts';

/** The newcomer has the lower id, so it dials at once. */
const [seed, inviterSeed] = [1, 2]
  .map((byte) => Buffer.alloc(32, byte))
  .toSorted((a, b) => (createSigner(a).peer < createSigner(b).peer ? -1 : 1));
const NEWCOMER = createSigner(seed!).peer;

/** A host that has been admitted, but has not copied the ledger yet. */
async function admitted() {
  const [disk, ledger, opened] = [new WatchedDisk(), cluster(1)[0]!, new AsyncDisposableStack()];
  onTestFinished(() => opened.disposeAsync());
  ledger.run({ type: 'member.admit', peer: NEWCOMER, invite: null, name: 'shed' });
  const inviter = opened.use(await startPeer({ seed: inviterSeed! }));
  inviter.setMembers([{ peer: NEWCOMER, addrs: [] }]);
  const heights = () => checkCopied({}, ledger.ops, CLUSTER);
  async function* range(_author: string, _epoch: string, from: number) {
    yield* ledger.ops.filter(({ op }) => op.seq >= from).map(({ bytes }) => bytes);
  }
  serveOps(inviter, { range }, heights);
  const dir = await openDataDir(disk.dir);
  const store = opened.use(await openStore(dir.store, log));
  const joining = {
    cluster: CLUSTER,
    members: [memberOf(inviter)],
    inviter: inviter.self,
    heights: heights(),
  };
  await store.putRecord('joining', joining);
  const { signal: stopping } = opened.adopt(new AbortController(), (end) => end.abort());
  const join = (load: () => Promise<unknown>) =>
    finishJoin({ store, dir, seed: seed!, mdnsOf: () => null, stopping, log }, load);
  return { disk, ledger, inviter, store, heights, join };
}

test('a joining host also loads the ops that were written during its first load', async () => {
  const { ledger, store, heights, join } = await admitted();
  const loaded = await join(() => {
    if (ledger.view.names.size === 0) ledger.run(createApp());
    return store.getRecord('copied');
  });
  expect(loaded).toEqual(heights());
});

test('a join durably ends only after its last load', async () => {
  const { disk, join } = await admitted();
  const steps = await disk.steps(() => join(async () => disk.note('load')));
  expect(steps.filter((step) => /load|joining/.test(step))).toEqual([
    'load',
    'load',
    'sync store: joining copied',
  ]);
});

test("a joining host votes to renew a member's lease", async () => {
  const { inviter, join } = await admitted();
  const votes: unknown[] = [];
  inviter.onFrame((_from, frame) => votes.push(decodeMessage(frame)));
  const bid = { slot: `${appId(1)}/clock.1`, dyno: 'dyno', token: 1 } as Bid;
  const electorate = electorateId([inviter.self, NEWCOMER]);
  await join(async () => {
    inviter.send(NEWCOMER, encodeMessage({ t: 'lease-ask', ...bid, round: 1, electorate, isRenewal: true }));
    await expect.poll(() => votes.length).toBeGreaterThan(0);
  });
  expect(votes[0]).toMatchObject({ vote: 'yes' });
});

test('a host that was removed meanwhile stops joining, and loads nothing', async () => {
  const { ledger, inviter, join } = await admitted();
  ledger.run({ type: 'member.remove', peer: NEWCOMER });
  inviter.setMembers([]);
  inviter.onStanding({ show: async () => ledger.ops.map(({ bytes }) => bytes), take() {} });
  await expect(join(() => Promise.reject(new Error('Loaded')))).rejects.toThrow('was removed');
});
