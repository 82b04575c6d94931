import { expect, test } from 'vitest';
import { blobsInReach } from '../../src/hosts/blobs/reach.ts';
import type { Command } from '../../src/ledger/command.ts';
import { DUMP_KEPT_MS, dumpsInReach } from '../../src/ledger/reach.ts';
import { addonAt, addonId, createAddon, settleAddon } from './addon-builders.ts';
import { appId, blobId, clusterWithApp, refusal, sync } from './builders.ts';
import type { TestPeer } from './builders.ts';

const OF = { app: appId(1), addon: addonId(1) } as const;
const DESTROY: Command = { type: 'addon.destroy', ...OF, force: false, reason: null };
const DISCARD: Command = { type: 'addon.discard', ...OF };

function stored(text: string): Command {
  return { type: 'addon.dump', ...OF, stored: { archive: blobId(text), bytes: 3 }, fault: null };
}

function failed(fault: string | null): Command {
  return { type: 'addon.dump', ...OF, stored: null, fault };
}

function withAddon(count: number): readonly [TestPeer, ...TestPeer[]] {
  const [first, ...others] = clusterWithApp(count);
  if (first === undefined) throw new Error('no peer');
  first.run(createAddon());
  first.run(settleAddon(1, 'provisioned'));
  sync(first, ...others);
  return [first, ...others];
}

test('keeps the dump of a destroyed add-on for a week, even if its app is destroyed', () => {
  const [peer] = withAddon(1);
  peer.run(stored('too early'));
  expect(addonAt(peer).dump).toBeNull();
  peer.run(DESTROY);
  peer.run(stored('rows'));
  peer.run({ type: 'app.destroy', app: appId(1) });
  const at = addonAt(peer).dump?.at ?? 0;
  const app = peer.view.apps.get(appId(1));
  if (app === undefined) throw new Error('no app');
  expect(dumpsInReach(app, at + DUMP_KEPT_MS - 1)).toHaveLength(1);
  expect(blobsInReach(peer.view, at + DUMP_KEPT_MS - 1)).toEqual(new Set([blobId('rows')]));
  expect(dumpsInReach(app, at + DUMP_KEPT_MS)).toEqual([]);
  expect(blobsInReach(peer.view, at + DUMP_KEPT_MS).size).toBe(0);
});

test('keeps the data that each restore replaces for a week, unless it is deleted', () => {
  const [peer] = withAddon(1);
  const replace = (n: number, text: string | null): Command => ({
    type: 'addon.replace',
    ...OF,
    copy: addonId(n),
    stored: text === null ? null : { archive: blobId(text), bytes: 3 },
  });
  peer.run(replace(2, 'first'));
  peer.run(replace(3, 'second'));
  expect(blobsInReach(peer.view)).toEqual(new Set([blobId('first'), blobId('second')]));
  peer.run(replace(3, null));
  const { state, dump, replaced: [{ at } = { at: 0 }] = [] } = addonAt(peer);
  expect([state, dump, peer.view.apps.get(appId(1))?.addons.size]).toEqual(['provisioned', null, 1]);
  expect(blobsInReach(peer.view, at + DUMP_KEPT_MS - 1)).toEqual(new Set([blobId('first')]));
  expect(blobsInReach(peer.view, at + DUMP_KEPT_MS).size).toBe(0);
});

test('records a fault once; a stored dump replaces it and is never overwritten', () => {
  const [peer] = withAddon(1);
  peer.run(DESTROY);
  peer.run(failed('no tools'));
  const { dump } = addonAt(peer);
  expect(dump).toMatchObject({ stored: null, fault: 'no tools' });
  peer.run(failed('no tools'));
  expect(addonAt(peer).dump).toEqual(dump);
  peer.run(stored('rows'));
  for (const late of [failed('gone'), failed(null), stored('less')]) peer.run(late);
  expect(addonAt(peer).dump).toMatchObject({ stored: { archive: blobId('rows') }, fault: null });
});

test('a stored dump wins over a concurrent empty one', () => {
  const [a, b] = withAddon(2);
  if (b === undefined) throw new Error('no peer');
  a.run(DESTROY);
  sync(a, b);
  a.run(stored('rows'));
  b.run(failed(null));
  sync(a, b);
  for (const peer of [a, b]) expect(addonAt(peer).dump?.stored?.archive).toBe(blobId('rows'));
});

test('only the data of a destroyed add-on can be discarded', () => {
  const [peer] = withAddon(1);
  expect(refusal(peer.decide(DISCARD))).toMatchObject({ code: 'conflict' });
  peer.run(DESTROY);
  peer.run(stored('rows'));
  peer.run(DISCARD);
  expect(addonAt(peer).dump).toMatchObject({ stored: null, fault: null });
  expect(blobsInReach(peer.view).has(blobId('rows'))).toBe(false);
});

test('keeps a dump until the add-on restored from it is provisioned', () => {
  const [peer] = withAddon(1);
  peer.run(DESTROY);
  peer.run(stored('rows'));
  peer.run(createAddon(2, { name: 'next', as: 'NEXT', from: addonId(1) }));
  const later = (addonAt(peer).dump?.at ?? 0) + 2 * DUMP_KEPT_MS;
  expect(addonAt(peer, 2).from).toBe(addonId(1));
  expect(blobsInReach(peer.view, later).has(blobId('rows'))).toBe(true);
  peer.run(settleAddon(2, 'provisioned'));
  expect(blobsInReach(peer.view, later).has(blobId('rows'))).toBe(false);
});
