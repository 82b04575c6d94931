import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import type { ClusterId, Epoch } from '../../src/ids.ts';
import { appendDrafts, emptyLogs } from '../../src/ledger/author-logs.ts';
import type { OpBody, StoredOp } from '../../src/ledger/op.ts';
import { createSigner } from '../../src/ledger/signing.ts';
import { isRemoved } from '../../src/peer/membership-part.ts';
import { twinsOf } from '../../src/peer/twins-part.ts';
import { Bench, benches, CLUSTER, foundingOps, only, wholeFacts } from './builders.ts';

/** Creates an op signed with this key, as the first op of a new log. */
function opBy(key: string, body: OpBody, cluster: ClusterId = CLUSTER): StoredOp {
  const signer = createSigner(createHash('sha256').update(key).digest());
  const at = { cluster, signer, epoch: 'e'.repeat(16) as Epoch, hlc: { ms: 0, n: 0 }, wall: 1 };
  const [op] = appendDrafts(emptyLogs(), at, [{ parents: [], body }]).ops;
  if (op === undefined) throw new Error('Nothing was written');
  return op;
}

function show(to: Bench, ...ops: readonly StoredOp[]): void {
  to.step({ tag: 'standing', from: to.id, ops: ops.map(({ bytes }) => bytes) });
}

test("accepts a removal signed by a member even if that member's log has gaps", () => {
  const [founder, peer] = benches(3) as [Bench, Bench, Bench];
  founder.command({ type: 'member.admit', peer: new Bench(9).id, invite: null, name: 'later' });
  const written = only(founder.command({ type: 'member.remove', peer: peer.id }), 'persist').flatMap(
    ({ ops }) => ops,
  );
  show(peer, ...written);
  expect(isRemoved(peer.state)).toBe(true);
  const answer = only(peer.command({ type: 'key.rotate', key: 'k2' }), 'answer')[0];
  expect(answer?.result).toMatchObject({ ok: false, error: { code: 'forbidden' } });
  expect(only(peer.effects, 'members').at(-1)?.members).toEqual([]);
  const again = new Bench(2, { ops: peer.stored.length > 0 ? [...foundingOps(3), ...peer.stored] : [] }, 2);
  expect(isRemoved(again.state)).toBe(true);
});

test('ignores a second founding, and removals with the wrong author, cluster or signature', () => {
  const [, peer] = benches(3) as [Bench, Bench, Bench];
  const before = peer.state.fold;
  const removal = { kind: 'member.remove', peer: peer.id, cut: {} } as const;
  const forged = opBy('peer 1', removal);
  const founding = { kind: 'cluster.found', name: 'mine', caCert: '', caKey: new Uint8Array() } as const;
  show(peer, opBy('stranger', removal));
  show(peer, opBy('peer 1', removal, 'd'.repeat(26) as ClusterId));
  show(peer, opBy('stranger', founding), opBy('stranger', removal));
  show(peer, { ...forged, bytes: Uint8Array.from(forged.bytes, (byte, i) => (i === 40 ? byte ^ 1 : byte)) });
  expect(peer.state.fold).toBe(before);
});

test('if two agents run as one peer, the newer stops permanently and other peers report both', () => {
  const ops = foundingOps(3);
  const elder = new Bench(1, { ops }, 5, 'm');
  elder.run(120_000);
  const clone = new Bench(1, { ops }, 6, 'z');
  const witness = new Bench(2, { ops });
  // The clone runs on a host that was a member before.
  const joined = new Bench(3, { ops });
  const { api } = clone.state.own.addrs;
  const sayHere = (counter: number): void => {
    const record = { ...joined.state.own, counter, addrs: { ...joined.state.own.addrs, api } };
    witness.hear(joined, wholeFacts(record));
  };
  sayHere(1);
  for (let turn = 0; turn < 12 && clone.state.copyOf === null; turn += 1) {
    for (const agent of [elder, clone]) {
      const known = witness.state.facts.get(agent.id);
      if (known !== undefined) agent.hear(witness, wholeFacts(known));
      agent.run(1_000);
      witness.hear(agent, wholeFacts(agent.state.own));
    }
  }
  expect(clone.state.copyOf).toMatchObject({ run: 'm' });
  expect(only(clone.effects, 'persist').map(({ records }) => records)).toContainEqual({
    copyOf: clone.state.copyOf,
  });
  expect(elder.state.copyOf).toBeNull();
  expect(twinsOf(witness.state).map(({ ends }) => ends.map(({ run }) => run).sort())).toEqual([['m', 'z']]);
  // The host has its own identity again. Restarting the original agent must not report the twins again.
  sayHere(2);
  expect(twinsOf(witness.state)).toEqual([]);
  const later = new Bench(1, { ops }, 100, 'n');
  witness.hear(later, wholeFacts(later.state.own));
  expect(twinsOf(witness.state)).toEqual([]);

  const answer = only(clone.command({ type: 'key.rotate', key: 'k2' }), 'answer')[0];
  expect(answer?.result).toMatchObject({ ok: false, error: { code: 'forbidden' } });
});

test('does not mistake a repeatedly restarting agent for twins', () => {
  const ops = foundingOps(2);
  const witness = new Bench(2, { ops });
  for (let incarnation = 1; incarnation < 12; incarnation += 1) {
    const agent = new Bench(1, { ops }, incarnation, `run ${incarnation}`);
    const known = witness.state.facts.get(agent.id);
    if (known !== undefined) agent.hear(witness, wholeFacts(known));
    witness.hear(agent, wholeFacts(agent.state.own));
    expect(agent.state.copyOf).toBeNull();
  }
  expect(twinsOf(witness.state)).toEqual([]);
});
