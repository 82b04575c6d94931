import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { DeltaDecoder, DeltaEncoder } from '../../agent/network/router/control/deltas.ts';
import type { AgentMessage } from '../../agent/network/router/control/control.ts';
import { bucketsOf, changedKeys, withEntries } from '../../src/lib/collections/bucket-map.ts';
import type { AppId } from '../../src/ids.ts';
import type { Command } from '../../src/ledger/command.ts';
import { applyDomain, noDomains, toDomains } from '../../src/ledger/domains/fold-domain.ts';
import { noCerts } from '../../src/ledger/domains/fold-cert.ts';
import type { FoldOp } from '../../src/ledger/fold-op.ts';
import { fromTaggedJson, toTaggedJson } from '../../src/ledger/snapshots/tagged-json.ts';
import { toHosts } from '../../src/network/routing/hosts.ts';
import { matchDomain } from '../../src/network/routing/match-hostname.ts';
import { appId, clusterWithApp, createApp, refusal, sync, type TestPeer } from './builders.ts';

const hostOf = (n: number): string => `d${n}.example.com`;
const add = (n: number, app = 1): Command => ({
  type: 'domain.add',
  app: appId(app),
  hostname: hostOf(n),
  domain: `id-${n}`,
});
const remove = (n: number): Command => ({ type: 'domain.remove', app: appId(1), hostname: hostOf(n) });

function hosts(count: number): ReadonlyMap<string, AppId> {
  const app = appId(1);
  return withEntries(
    new Map(),
    Array.from({ length: count }, (_, n) => [hostOf(n), app]),
  );
}

test('withEntries and changedKeys agree with a plain map, below and above the size at which it splits', () => {
  const change = fc.tuple(fc.nat(400).map(hostOf), fc.option(fc.nat(2).map(appId), { nil: undefined }));
  fc.assert(
    fc.property(fc.integer({ min: 240, max: 270 }), fc.array(fc.array(change)), (count, batches) => {
      let map = hosts(count);
      for (const changes of batches) {
        const model = new Map<string, AppId | undefined>([...map, ...changes]);
        const next = withEntries(map, changes);
        const live = new Map([...model].filter(([, value]) => value !== undefined));
        const changed = [...model.keys()].filter((key) => map.get(key) !== model.get(key));
        expect([next.size, changedKeys(live, next)]).toEqual([live.size, []]);
        expect(changedKeys(map, next).toSorted()).toEqual(changed.sort());
        map = next;
      }
    }),
    { numRuns: 20, seed: 1 },
  );
});

test('a change among 10,000 domains copies under 100, and reaches a router as one entry', () => {
  const before = hosts(10_000);
  const after = withEntries(before, [['*.example.org', appId(2)]]);
  const shared = new Set(bucketsOf(before));
  expect(
    bucketsOf(after)
      .filter((each) => !shared.has(each))
      .map(({ size }) => size < 100),
  ).toEqual([true]);
  const [encoder, decoder] = [new DeltaEncoder(), new DeltaDecoder()];
  const send = (map: typeof before): readonly [number, AppId | null, AppId | null] => {
    const text = JSON.stringify(
      encoder.encode({ t: 'table', table: { hosts: toHosts(map) } } as AgentMessage),
    );
    const { table } = decoder.decode(JSON.parse(text)) as Extract<AgentMessage, { t: 'table' }>;
    return [
      Math.min(text.length, 1_000),
      matchDomain(table.hosts, hostOf(7)),
      matchDomain(table.hosts, 'a.example.org'),
    ];
  };
  expect(send(before)).toEqual([1_000, appId(1), null]);
  expect(send(after)).toEqual([expect.toSatisfy((length: number) => length < 200), appId(1), appId(2)]);
  expect(send(withEntries(before, [[hostOf(7), undefined]])).slice(1)).toEqual([null, null]);
  const saved = toTaggedJson(after, () => ({ $: 'unknown' }));
  expect(changedKeys(after, fromTaggedJson(saved, () => null) as typeof after)).toEqual([]);
});

test('among many domains, one that a split gave to two apps passes to the second when the first removes it', () => {
  const [left, right] = clusterWithApp(2) as [TestPeer, TestPeer];
  left.run(createApp(2, 'shop'));
  sync(left, right);
  for (let n = 0; n < 260; n += 1) left.run(add(n));
  right.wall += 10_000;
  right.run(add(5, 2));
  sync(left, right);
  for (const { view } of [left, right])
    expect([view.domains.size, view.domains.get(hostOf(5))]).toEqual([260, appId(1)]);
  left.run(remove(5));
  expect([left.app().domains.size, left.view.domains.get(hostOf(5))]).toEqual([259, appId(2)]);
  left.run({ type: 'app.destroy', app: appId(1) });
  sync(left, right);
  for (const { view } of [left, right]) expect([...view.domains]).toEqual([[hostOf(5), appId(2)]]);
});

test('an app or a cluster beyond its limit can remove domains, but not add any', () => {
  const [peer] = clusterWithApp(1) as [TestPeer];
  const { fold } = peer;
  const op = { id: 'op', hlc: { ms: 1, n: 0 }, parents: [] } as unknown as FoldOp;
  let state = noDomains();
  for (let n = 0; n <= 10_000; n += 1)
    state = applyDomain(state, op, hostOf(n), { hostname: hostOf(n), domain: `id-${n}` });
  const apps = new Map([[appId(1), { ...peer.app(), domains: toDomains(state, noCerts()) }]]);
  peer.fold = { ...fold, view: { ...fold.view, apps } };
  expect(refusal(peer.decide(add(-1))).message).toContain('"blog" has reached the limit of 10000');
  expect(peer.decide(remove(10_000)).ok).toBe(true);
  peer.fold = { ...fold, view: { ...fold.view, domains: hosts(50_000) } };
  expect(refusal(peer.decide(add(-1))).message).toContain('the cluster has reached the limit');
});
