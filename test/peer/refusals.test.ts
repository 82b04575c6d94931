import { expect, test } from 'vitest';
import { acceptOps } from '../../src/ledger/author-logs.ts';
import { verifyOp } from '../../src/ledger/signing.ts';
import { gateFields } from '../../src/peer/routes/route-gate.ts';
import { routeTable } from '../../src/peer/routes/route-table.ts';
import { stepPeer } from '../../src/peer/step-peer.ts';
import { checkCopied } from '../../src/hosts/sync/check-copied.ts';
import { CLUSTER, cluster, createApp, testSigner, type TestPeer } from '../ledger/builders.ts';
import { type Bench, benches, only, wholeFacts } from './builders.ts';

function afterRemoval() {
  const [self, member, removed] = benches(3) as [Bench, Bench, Bench];
  self.command({ type: 'member.remove', peer: removed.id });
  return { self, member, removed };
}

test.for(['message', 'gossip'] as const)('ignores a %s from a removed peer or a stranger', (tag) => {
  const { self, member, removed } = afterRemoval();
  const event = { tag, message: wholeFacts(member.state.own) };
  const heard = [removed.id, testSigner(9).peer, member.id].map((from) =>
    stepPeer(self.state, { ...event, from }, self.now()).state.facts.has(member.id),
  );
  expect(heard).toEqual([false, false, true]);
});

test('a removed peer leaves the mesh and the route table, and its facts do not return', () => {
  const { self, member, removed } = afterRemoval();
  self.hear(member, wholeFacts(removed.state.own));
  expect(self.state.facts.has(removed.id)).toBe(false);
  for (const list of [
    only(self.effects, 'members').at(-1)?.members,
    routeTable(self.state, 1, { domain: null, internalHost: '127.64.0.1' }).members,
  ])
    expect([member, removed].map(({ id }) => JSON.stringify(list).includes(id))).toEqual([true, false]);
});

test("neither receives nor copies an op without its author's signature, or from another cluster", () => {
  const [author, reader] = cluster(2) as [TestPeer, TestPeer];
  const signed = author.run(createApp());
  expect(() => checkCopied({}, author.ops, 'other')).toThrow('another cluster');
  expect(acceptOps(reader.logs, signed, 'other' as typeof CLUSTER).accepted).toEqual([]);
  const forged = Object.assign(author, { signer: { ...testSigner(9), peer: author.id } }).run(
    createApp(2, 'shop'),
  );
  expect(forged.some(verifyOp)).toBe(false);
  expect(acceptOps(reader.logs, author.ops, CLUSTER).accepted).toEqual(signed);
  expect(() => checkCopied({}, author.ops, CLUSTER)).toThrow('not signed');
});

test.for([true, false])(
  "a log counts as forked only after an op with its author's signature: %s",
  (isSigned) => {
    const [author] = cluster(1) as [TestPeer];
    const [twin] = cluster(1) as [TestPeer];
    author.run(createApp());
    twin.run(createApp(2, 'shop'));
    if (!isSigned) Object.assign(twin, { signer: { ...testSigner(9), peer: twin.id } });
    const { logs, accepted } = acceptOps(author.logs, twin.run(createApp(3, 'wiki')), CLUSTER);
    expect([accepted, [...logs.values()].some(({ suspect }) => suspect !== null)]).toEqual([[], isSigned]);
  },
);

test('the router learns which names are private, which dynos are guarded and which networks are allowed', () => {
  const [self] = benches(1) as [Bench];
  self.command({ type: 'settings.set', changes: { 'private-names': true } });
  const apps = new Map([['blog', { routing: new Map([['allow', 'home']]) }]]);
  const dynos = new Map(['blog', 'shop'].map((app) => [app, { dyno: app, slot: { app } }]));
  expect(
    gateFields({ ...self.state, dynos, fold: { view: { ...self.state.fold.view, apps } } } as never, null),
  ).toMatchObject({
    privateSuffixes: expect.arrayContaining(['localhost']),
    guardedDynos: ['blog'],
    allowedNetworks: [],
  });
});
