import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { eventually } from '../../helpers/eventually.ts';
import {
  collectFrames,
  LINKED_MS,
  type Member,
  memberOf,
  startChildPeer,
  startPair,
  startPeer,
} from './peers.ts';

test('more than fifteen peers on one IP gossip with one another', async () => {
  // With gossipsub's default scoring, a peer with this many neighbours on one IP silently receives nothing.
  await using peers = new AsyncDisposableStack();
  const start = async (): Promise<Mesh> => peers.use(await startPeer());
  const hub = await start();
  const leaves = await Promise.all(Array.from({ length: 17 }, start));
  const strangersTo = (leaf: Mesh): Member[] =>
    leaves.filter((other) => other !== leaf).map(({ self }) => ({ peer: self, addrs: [] }));
  hub.setMembers([hub, ...leaves].map(memberOf));
  for (const leaf of leaves) leaf.setMembers([memberOf(hub), memberOf(leaf), ...strangersTo(leaf)]);
  const heard: string[] = [];
  const listen = (name: string, peer: Mesh): void => {
    peer.subscribe('ops', (from, data) => heard.push(`${name} ${from} ${Buffer.from(data).toString()}`));
  };
  listen('hub', hub);
  leaves.forEach((leaf, index) => listen(`${index}`, leaf));
  await eventually(() => leaves.every((leaf) => hub.isConnected(leaf.self) && leaf.hasSubscribers('ops')), {
    withinMs: 120_000,
  });

  // Retry: a leaf may know of the hub's subscription before its stream to the hub is open, which loses the message.
  const ups = (): Set<string> => new Set(heard.filter((line) => line.startsWith('hub')));
  await eventually(
    () => {
      for (const leaf of leaves)
        if (!ups().has(`hub ${leaf.self} up`)) leaf.publish('ops', Buffer.from('up'));
      return ups().size === leaves.length;
    },
    { everyMs: 200 },
  );
  expect([...ups()].sort()).toEqual(leaves.map(({ self }) => `hub ${self} up`).sort());

  // Retry: a leaf misses the message if the hub does not know of its subscription yet.
  const downs = (): Set<string> => new Set(heard.filter((line) => line.endsWith('down')));
  await eventually(
    () => {
      hub.publish('ops', Buffer.from('down'));
      return downs().size === leaves.length;
    },
    { everyMs: 200 },
  );
  expect([...downs()].sort()).toEqual(leaves.map((_, index) => `${index} ${hub.self} down`).sort());
});

test('a message is relayed to members that its author has no link to, and keeps its author', async () => {
  await using peers = new AsyncDisposableStack();
  const start = async (): Promise<Mesh> => peers.use(await startPeer());
  const [left, middle, right] = [await start(), await start(), await start()];
  const unreachable = ({ self }: Mesh): Member => ({ peer: self, addrs: [] });
  left.setMembers(
    [left, middle, right].map((peer) => (peer === middle ? memberOf(peer) : unreachable(peer))),
  );
  middle.setMembers([left, middle, right].map(memberOf));
  right.setMembers(
    [left, middle, right].map((peer) => (peer === middle ? memberOf(peer) : unreachable(peer))),
  );
  const heard: string[] = [];
  middle.subscribe('ops', () => undefined);
  right.subscribe('ops', (from, data) => heard.push(`${from} ${Buffer.from(data).toString()}`));
  await eventually(() => left.hasSubscribers('ops') && middle.hasSubscribers('ops'));
  // Retry: the message is lost if the relay has not opened its stream to the subscriber yet.
  await eventually(
    () => {
      left.publish('ops', Buffer.from('hello'));
      return heard.length > 0;
    },
    { everyMs: 200 },
  );
  expect(new Set(heard)).toEqual(new Set([`${left.self} hello`]));
  expect(left.isConnected(right.self)).toBe(false);
});

test('delivers every copy of identical messages of up to 16 KiB', async () => {
  await using pair = await startPair();
  let [count, isFlowing] = [0, false];
  pair.high.subscribe('facts', (_, data) => {
    isFlowing = true;
    if (data.length === 16 * 1024) count += 1;
  });
  await eventually(() => {
    pair.low.publish('facts', Buffer.from('does it flow?'));
    return isFlowing;
  });
  for (let n = 0; n < 20; n += 1) pair.low.publish('facts', Buffer.alloc(16 * 1024));
  await eventually(() => count === 20);
  expect(() => pair.low.publish('facts', Buffer.alloc(16 * 1024 + 1))).toThrow(/the limit is 16384/);
});

test('stops delivery after unsubscribing and resumes after resubscribing', async () => {
  await using pair = await startPair();
  const { low, high } = pair;
  const heard: string[] = [];
  const leave = high.subscribe('log', (_, data) => heard.push(`first ${Buffer.from(data).toString()}`));
  await eventually(() => low.hasSubscribers('log'));
  leave();
  leave();
  await eventually(() => !low.hasSubscribers('log'));
  low.publish('log', Buffer.from('unheard'));
  high.subscribe('log', (_, data) => heard.push(`second ${Buffer.from(data).toString()}`));
  await eventually(() => low.hasSubscribers('log'));
  await eventually(() => {
    low.publish('log', Buffer.from('heard'));
    return heard.length > 0;
  });
  expect(new Set(heard)).toEqual(new Set(['second heard']));
});

test('limits buffering for a frozen subscriber and delivers again when it resumes', async () => {
  await using self = await startPeer();
  await using child = await startChildPeer(randomBytes(32));
  const members = [memberOf(self), child.member];
  self.setMembers(members);
  child.setMembers(members);
  await eventually(() => self.isConnected(child.member.peer) && self.hasSubscribers('ops'), {
    withinMs: LINKED_MS,
  });

  // The stream overflows and is reset. gossipsub alone would never reopen it on this connection.
  child.process.kill('SIGSTOP');
  for (let n = 0; n < 1000; n += 1) self.publish('ops', Buffer.alloc(16 * 1024));
  await new Promise((resolve) => setImmediate(resolve));
  child.process.kill('SIGCONT');

  const frames = collectFrames(self);
  await eventually(
    () => {
      self.publish('ops', Buffer.from('awake?'));
      return frames.some(({ text }) => text === 'awake?');
    },
    { withinMs: 120_000, everyMs: 250 },
  );
});

test('gossip works again after a reconnection', async () => {
  await using pair = await startPair();
  const { low, high } = pair;
  let heard = 0;
  high.subscribe('ops', () => (heard += 1));
  await eventually(() => low.hasSubscribers('ops'));
  low.drop(high.self);
  await eventually(() => !low.isConnected(high.self) || !low.hasSubscribers('ops'));
  await eventually(() => low.isConnected(high.self) && low.hasSubscribers('ops'), { withinMs: LINKED_MS });
  await eventually(() => {
    low.publish('ops', Buffer.from('after'));
    return heard > 0;
  });
});
