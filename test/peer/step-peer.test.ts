import { describe, expect, test } from 'vitest';
import type { AppId, BlobId, DynoId, ReleaseId } from '../../src/ids.ts';
import type { Command, CommandOf } from '../../src/ledger/command.ts';
import { homeKey, rendezvousOrder } from '../../src/ledger/home.ts';
import type { PeerEffect } from '../../src/peer/effects.ts';
import { nextWake } from '../../src/peer/step-peer.ts';
import { Bench, benches, foundingOps, meet, only, sentTo, wholeFacts } from './builders.ts';

const APP = 'a0000000-0000-4000-8000-000000000001' as AppId;

/** Two members that see each other, with an app; the first is the app's home. */
function homeAndAsker(): { home: Bench; asker: Bench; patch: CommandOf<'config.patch'> } {
  const [a, b] = two();
  const patch = { type: 'config.patch', app: APP, config: { KEY: Uint8Array.of(1) } } as const;
  a.command({ type: 'app.create', app: APP, name: 'blog', fallbackName: 'blog' });
  b.hear(a, { t: 'ops', ops: a.stored.map(({ bytes }) => bytes) });
  meet(a, b);
  const [home] = rendezvousOrder(homeKey(a.state.fold.view, patch) ?? '', [a.id, b.id]);
  return home === a.id ? { home: a, asker: b, patch } : { home: b, asker: a, patch };
}

function opsIn(effects: readonly PeerEffect[]): Uint8Array[] {
  return only(effects, 'persist').flatMap(({ ops }) => ops.map(({ bytes }) => bytes));
}

function two(): [Bench, Bench] {
  const [a, b] = benches(2);
  if (a === undefined || b === undefined) throw new Error('two are two');
  return [a, b];
}

describe('a write', () => {
  test('on its home peer is stored, then gossiped, then answered', () => {
    const { home, patch } = homeAndAsker();
    const order = home.command(patch).map(({ tag }) => tag);
    const at = ['persist', 'gossip', 'answer'].map((tag) => order.indexOf(tag as never));
    expect(at.every((place, i) => place > (at[i - 1] ?? -1))).toBe(true);
  });

  test('on another peer is made there, once it has the turn and the ops of its home', () => {
    const { home, asker, patch } = homeAndAsker();
    const ops = opsIn(home.command({ ...patch, config: { OTHER: Uint8Array.of(2) } }));
    const [asked] = sentTo(asker.command(patch), home);
    const served = home.hear(asker, asked as never);
    expect(only(served, 'persist')).toEqual([]);
    expect(only(served, 'sendOps')).toMatchObject([{ to: asker.id }]);
    expect(only(asker.hear(home, sentTo(served, asker)[0] as never), 'answer')).toEqual([]);
    const effects = asker.hear(home, { t: 'ops', ops });
    expect(only(effects, 'answer')).toMatchObject([{ result: { ok: true } }]);
    expect(sentTo(effects, home).map(({ t }) => t)).toEqual(['turn-end']);
    expect(asker.state.fold.view.apps.get(APP)?.heads).toHaveLength(1);
  });

  test('on its home peer waits for the ops of the turn before it', () => {
    const { home, asker, patch } = homeAndAsker();
    const [asked] = sentTo(asker.command(patch), home);
    const [turn] = sentTo(home.hear(asker, asked as never), asker);
    const written = asker.hear(home, turn as never);
    expect(only(home.command({ ...patch, config: { OTHER: Uint8Array.of(2) } }), 'answer')).toEqual([]);
    expect(only(home.hear(asker, sentTo(written, home)[0] as never), 'answer')).toEqual([]);
    expect(only(home.hear(asker, { t: 'ops', ops: opsIn(written) }), 'answer')).toHaveLength(1);
    expect(home.state.fold.view.apps.get(APP)?.heads).toHaveLength(1);
  });

  test('that is too large for an op is rejected on any peer', () => {
    const { home, asker } = homeAndAsker();
    const commands = Array.from({ length: 10 }, (_, at) => [`p${at}`, 'x'.repeat(30_000)] as const);
    const about = { id: 'b'.repeat(64) as BlobId, bytes: 1, arch: 'x64', stack: 'any', commit: null };
    const slug = { ...about, processTypes: Object.fromEntries(commands), buildpack: null, source: null };
    const large: Command = { type: 'release.deploy', app: APP, slug, description: 'Deploy' };
    const refused = [{ result: { ok: false, error: { code: 'too_large' } } }];
    expect(only(home.command(large), 'answer')).toMatchObject(refused);
    const [asked] = sentTo(asker.command(large), home);
    const [answer] = sentTo(home.hear(asker, asked as never), asker).filter(({ t }) => t === 'turn');
    expect(only(asker.hear(home, answer as never), 'answer')).toMatchObject(refused);
  });

  test('is made locally if its home disconnects', () => {
    const { home, asker, patch } = homeAndAsker();
    asker.command(patch);
    asker.step({ tag: 'disconnected', peer: home.id });
    const answers = only(asker.effects, 'answer').filter(({ id }) => id === 'config.patch');
    expect(answers).toMatchObject([{ result: { ok: true } }]);
  });

  test('is made locally if its home does not respond within three seconds', () => {
    const { home, asker, patch } = homeAndAsker();
    asker.command(patch);
    // The home keeps sending pings but never answers the command.
    for (let ms = 0; ms < 7_000; ms += 100) {
      asker.run(100);
      const rumours = [{ peer: home.id, incarnation: 1, state: 'alive', by: home.id }] as const;
      asker.hear(home, { t: 'swim', message: { t: 'ping', n: ms, rumours, evidence: [] } });
    }
    expect(only(asker.effects, 'answer').filter(({ id }) => id === 'config.patch')).toHaveLength(1);
  });
});

describe('synchronisation', () => {
  test('a new connection begins with one small request', () => {
    const [a, b] = two();
    expect(sentTo(a.step({ tag: 'connected', peer: b.id }), b).map(({ t }) => t)).toEqual(['facts-ask']);
  });

  test('equal digests cost one message; different digests trigger a vector', () => {
    const [a, b] = two();
    meet(a, b);
    const digest = sentTo(a.run(8_000), b).find(({ t }) => t === 'digest');
    expect(digest).toBeDefined();
    b.hear(a, wholeFacts(a.state.own));
    a.hear(b, wholeFacts(b.state.own));
    b.mono = a.mono;
    b.command({ type: 'key.rotate', key: 'k2' });
    expect(sentTo(b.hear(a, digest as never), a).map(({ t }) => t)).toEqual(['vector']);
  });

  test('at rest, digests travel with pings, and pings name no peer', () => {
    const [a, b] = two();
    meet(a, b);
    a.hear(b, wholeFacts(b.state.own));
    const packets: string[] = [];
    for (let wakes = 0; wakes < 200; wakes += 1) {
      a.mono = Math.max(a.mono, nextWake(a.state));
      const sent = only(a.step({ tag: 'wake' }), 'send').map(({ message }) => message);
      if (wakes >= 100 && sent.length > 0) packets.push(JSON.stringify(sent));
      for (const each of sent) {
        if (each.t !== 'swim') continue;
        const ack = { t: 'ack', n: each.message.n, incarnation: 1, rumours: [], evidence: [] } as const;
        a.hear(b, { t: 'swim', message: ack });
      }
    }
    expect(packets.join()).toContain('digest');
    expect(packets.filter((packet) => !packet.includes('ping') || packet.includes(a.id))).toEqual([]);
  });

  test('a short ping reports the incarnation', () => {
    const [a, b] = two();
    meet(a, b);
    a.hear(b, { t: 'swim', message: { t: 'ping', n: 1, incarnation: 7, rumours: [], evidence: [] } });
    expect(a.state.membership.members.get(b.id)?.incarnation).toBe(7);
  });

  test('a burst of gaps triggers one request', () => {
    const [a, b] = two();
    meet(a, b);
    a.run(1_000);
    for (const key of ['k1', 'k2', 'k3', 'k4']) b.command({ type: 'key.rotate', key });
    const asked = b.stored.slice(-3).flatMap(({ bytes }) => sentTo(a.hear(b, { t: 'ops', ops: [bytes] }), b));
    expect(asked.map(({ t }) => t)).toEqual(['vector']);
  });

  test('ignores ops from non-members', () => {
    const [a] = two();
    const stranger = new Bench(9);
    const before = a.state.logs;
    a.hear(stranger, { t: 'ops', ops: a.stored.map(({ bytes }) => bytes) });
    expect(a.state.logs).toBe(before);
  });
});

describe('facts', () => {
  test('are published at a limited rate, however often they change', () => {
    const [a] = two();
    a.run(10_000);
    let said = 0;
    for (let i = 0; i < 200; i += 1) {
      a.step({ tag: 'blobs', held: [`${i}`.padStart(64, '0') as BlobId] });
      said += only(a.run(5), 'gossip').length;
    }
    expect(said).toBeLessThanOrEqual(17);
    expect(said).toBeGreaterThan(5);
  });

  test('are not published for insignificant changes', () => {
    const [a] = two();
    a.run(10_000);
    a.step({ tag: 'load', load: a.state.own.load + 0.2 });
    expect(only(a.run(1_000), 'gossip')).toEqual([]);
  });

  test('are published when dyno isolation changes', () => {
    const [a] = two();
    a.run(10_000);
    a.step({ tag: 'isolation', sentence: 'no disk limit' });
    const said = only(a.run(1_000), 'gossip').map(
      ({ message }) => message.t === 'facts-delta' && message.delta.set['isolation'],
    );
    expect(said).toEqual(['no disk limit']);
  });

  test('are published when the list of accepted one-off dynos changes or is cleared', () => {
    const [a] = two();
    a.run(10_000);
    const took = [{ dyno: 'd' as DynoId, name: 'run.7', release: 'r' as ReleaseId }];
    const list = a.state.oneOffs;
    const said = (): unknown[] =>
      only(a.run(1_000), 'gossip').map(
        ({ message }) => message.t === 'facts-delta' && message.delta.set['tookOneOffs'],
      );
    a.step({ tag: 'oneOffs', list, took });
    expect(said()).toEqual([took]);
    a.step({ tag: 'oneOffs', list, took });
    expect(said()).toEqual([]);
    a.step({ tag: 'oneOffs', list, took: [] });
    expect(said()).toEqual([undefined]);
  });

  test('with an older incarnation or counter do not replace newer ones', () => {
    const [a, b] = two();
    meet(a, b);
    const facts = (incarnation: number, counter: number) => ({ ...b.state.own, incarnation, counter });
    a.hear(b, wholeFacts(facts(3, 5)));
    for (const old of [facts(3, 4), facts(2, 9), facts(3, 5)]) {
      a.hear(b, wholeFacts(old));
      expect(a.state.facts.get(b.id)).toMatchObject({ incarnation: 3, counter: 5 });
    }
    a.hear(b, wholeFacts(facts(4, 0)));
    expect(a.state.facts.get(b.id)).toMatchObject({ incarnation: 4, counter: 0 });
  });

  test("from a run that the peer's disk has lost are superseded by its current facts", () => {
    const [a, b] = two();
    meet(a, b);
    const forgotten = { ...b.state.own, counter: b.state.own.counter + 8, draining: true };
    a.hear(b, wholeFacts(forgotten));
    a.hear(b, wholeFacts(b.state.own));
    expect(a.state.facts.get(b.id)).toMatchObject({ draining: true });
    const [ask] = sentTo(b.step({ tag: 'connected', peer: a.id }), a);
    const told = sentTo(a.hear(b, ask as never), b).find(({ t }) => t === 'facts-page');
    const persisted = (): unknown[] =>
      only(b.hear(a, told as never), 'persist').map(({ records }) => records);
    expect(persisted()).toContainEqual({ incarnation: forgotten.incarnation + 1 });
    expect(persisted()).toEqual([]);
    a.hear(b, wholeFacts(b.state.own));
    expect(a.state.facts.get(b.id)).toMatchObject({ draining: false });
  });
});

test('an idle state machine wakes only a few times a second', () => {
  const [a] = two();
  a.run(60_000);
  let wakes = 0;
  const until = a.mono + 60_000;
  while (nextWake(a.state) <= until) {
    expect(nextWake(a.state)).toBeGreaterThan(a.mono);
    a.mono = nextWake(a.state);
    a.step({ tag: 'wake' });
    wakes += 1;
  }
  expect(wakes).toBeLessThan(60 * 4);
});

test('a peer with a gap in its own log starts a new epoch, and later shares the ops after the gap', () => {
  const [a, b] = two();
  for (const key of ['k1', 'k2', 'k3']) b.command({ type: 'key.rotate', key });
  const [first, second, third] = b.stored;
  if (first === undefined || second === undefined || third === undefined)
    throw new Error('three were written');
  const own = `${b.id}/${b.state.epoch}`;
  const again = new Bench(2, { ops: [...foundingOps(2), first, third], epoch: b.state.epoch }, 2);
  expect(again.state.epoch).not.toBe(b.state.epoch);
  expect(again.state.logs.get(own)?.height).toBe(0);
  again.hear(a, { t: 'ops', ops: [second.bytes] });
  expect(again.state.logs.get(own)?.height).toBe(2);
  expect(again.state.stranded).toEqual([]);
});

test('a booting peer does not wait for a member with no known address', () => {
  const away = new Bench(2).id;
  const bench = new Bench(1, { ops: foundingOps(2), addresses: new Map([[away, []]]) });
  bench.run(11_000);
  expect(bench.state.placeFrom).toBeNull();
});

test('ignores late messages from a removed peer', () => {
  const [a, b, c] = benches(3) as [Bench, Bench, Bench];
  meet(a, b);
  b.command({ type: 'key.rotate', key: 'k2' });
  const told = only(a.command({ type: 'member.remove', peer: b.id }), 'members').at(-1);
  expect(told?.members.map(({ peer }) => peer)).toEqual([c.id]);
  const { logs, facts } = a.state;
  a.hear(b, { t: 'ops', ops: b.stored.map(({ bytes }) => bytes) });
  for (const facts of [{ ...b.state.own, counter: 9 }, c.state.own]) a.hear(b, wholeFacts(facts));
  expect(a.state.logs).toBe(logs);
  expect(a.state.facts).toBe(facts);
});

test('a peer drain is persisted and survives a restart', () => {
  const peer = new Bench(1);
  const said = only(peer.step({ tag: 'draining', on: true, lasts: true }), 'persist');
  expect(said.map(({ records }) => records)).toEqual([{ draining: true }]);
  expect(new Bench(1, { draining: true }).state.draining).toBe(true);
  // An agent that is shutting down drains without `lasts`.
  expect(only(peer.step({ tag: 'draining', on: true }), 'persist')).toEqual([]);
});
