import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { canonical } from '../sim/invariants.ts';
import { deltaBetween } from '../../src/hosts/deltas/delta.ts';
import type { PeerMessage } from '../../src/peer/messages.ts';
import { isBehind } from '../../src/peer/dynos/outdated-part.ts';
import { parseGossip, parsePeerMessage } from '../../src/peer/parsing/parse-message.ts';
import { benches, meet, only } from './builders.ts';
import type { Command } from '../../src/ledger/command.ts';
import type { PeerEffect } from '../../src/peer/effects.ts';

const [self, other] = pair();

function pair() {
  const [a, b] = benches(2);
  if (a === undefined || b === undefined) throw new Error('two peers are two');
  meet(a, b);
  a.run(100);
  return [a, b] as const;
}

const ops = self.stored.map(({ bytes }) => bytes);
const rumour = { peer: self.id, incarnation: 1, state: 'suspect', by: other.id };
const evidence = { peer: self.id, by: other.id, incarnation: 1, found: 'gone' };
const vector = { [`${other.id}/abcdefghijklmnop`]: 3 };
const app = 'a0000000-0000-4000-8000-000000000001';
const swims = [
  { t: 'ping', n: 1, rumours: [rumour], evidence: [evidence] },
  { t: 'ack', n: 1, incarnation: 1, rumours: [rumour], evidence: [evidence] },
  { t: 'pingReq', n: 1, target: self.id, rumours: [rumour] },
  { t: 'indirect', n: 1, target: other.id, ok: true, incarnation: 1 },
];
const delta = deltaBetween(null, { ...other.state.own, counter: 2, relayed: { [other.id]: other.id } });
/** One valid message of each kind. The tests corrupt these by replacing parts of them. */
const sound: object[] = [
  ...swims.map((message) => ({ t: 'swim', message })),
  { t: 'digest', digest: 'x' },
  { t: 'vector', vector, facts: { [other.id]: [1, 1] }, final: false },
  { t: 'ops', ops },
  { t: 'facts-delta', delta },
  { t: 'facts-changed', version: { incarnation: 1, counter: 9, series: 'x' } },
  { t: 'facts-ask', id: 1, held: { [other.id]: null }, ledger: 'x' },
  { t: 'facts-page', id: 2, n: 0, pieces: [...delta.edits, delta], more: true },
  { t: 'facts-next', id: 1, n: 1 },
  { t: 'command', id: 'x', vector, key: app, extraMs: 1 },
  { t: 'turn', key: app, ids: ['x'], vector },
  { t: 'turn-end', key: app, vector },
  { t: 'release-ask', app, release: 'x', attempts: ['x'], n: 1 },
  { t: 'release-answer', release: 'x', n: 1, objects: false },
  { t: 'result', id: 'x', result: { ok: false, error: { code: 'timeout', message: 'x' } } },
];

const junk = fc.oneof(
  fc.constantFrom<unknown[]>(
    undefined,
    null,
    true,
    0,
    -1,
    0.5,
    NaN,
    Infinity,
    2 ** 53,
    '',
    'x',
    '__proto__',
    [],
    {},
    [null],
    new Uint8Array(),
    new Uint8Array([0xa0]),
    { length: 3 },
    'x'.repeat(1_000),
  ),
  fc.anything({ maxDepth: 2 }),
);

/** The paths to all parts of a value. */
function places(value: unknown, path: readonly string[] = []): (readonly string[])[] {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return [path];
  return [path, ...Object.entries(value).flatMap(([key, part]) => places(part, [...path, key]))];
}

function replaced(value: unknown, path: readonly string[], by: unknown): unknown {
  const [key, ...rest] = path;
  if (key === undefined) return by;
  const copy = (Array.isArray(value) ? [...(value as unknown[])] : { ...(value as object) }) as Record<
    string,
    unknown
  >;
  copy[key] = replaced(copy[key], rest, by);
  return copy;
}

const broken = fc
  .constantFrom(...sound)
  .chain((message) => fc.tuple(fc.constant(message), fc.constantFrom(...places(message).slice(1)), junk))
  .map(([message, path, by]) => replaced(message, path, by));

test('parses every kind of message unchanged', () => {
  for (const message of sound) {
    const parsed = parsePeerMessage(message);
    expect(parsed.tag === 'message' && parsed.message).toEqual(message);
  }
});

test('a malformed message from a member neither throws nor corrupts state', () => {
  const farAhead = { t: 'vector', vector: { [`${other.id}/abcdefghijklmnop`]: 1e6 }, facts: {}, final: true };
  fc.assert(
    fc.property(fc.array(broken, { minLength: 1, maxLength: 4 }), (messages) => {
      const { state } = self;
      const kept = canonical(state.fold.view.members);
      for (const message of messages) self.hear(other, message as PeerMessage);
      self.run(50);
      // A huge height is valid, and the peer waits a while for those ops.
      if (isBehind(self.state)) self.run(15_000);
      // The peer still works: the next valid command succeeds.
      const effects = self.command({ type: 'key.rotate', key: 'next' });
      expect(only(effects, 'answer')[0]?.result.ok).toBe(true);
      expect(canonical(self.state.fold.view.members)).toBe(kept);
      self.state = state;
    }),
    { seed: 1, numRuns: 1_500, examples: [[[farAhead]]] },
  );
});

test('malformed gossip never throws', () => {
  const kinds: object[] = [
    { t: 'ops', ops },
    { t: 'facts-delta', delta },
  ];
  const gossip = fc
    .constantFrom(...kinds)
    .chain((message) => fc.tuple(fc.constant(message), fc.constantFrom(...places(message)), junk))
    .map(([message, path, by]) => replaced(message, path, by));
  fc.assert(
    fc.property(gossip, (message) => {
      const { state } = self;
      self.step({ tag: 'gossip', from: other.id, message: message as never });
      self.run(50);
      self.state = state;
    }),
    { seed: 1, numRuns: 500 },
  );
});

test('silently ignores unknown message types and logs malformed messages', () => {
  expect(parsePeerMessage({ t: 'future', x: 1 }).tag).toBe('unknown');
  expect(parseGossip({ t: 'future' }).tag).toBe('unknown');
  expect(self.hear(other, { t: 'future' } as never).filter(({ tag }) => tag === 'alarm')).toEqual([]);
  const alarms = only(self.hear(other, { t: 'digest', digest: 7 } as never), 'alarm');
  expect(alarms.map(({ text }) => text)).toEqual(['message refused']);
});

test.each([
  ['a rumour of no peer', { t: 'ping', n: 1, rumours: [{ ...rumour, peer: 7 }], evidence: [] }, 'peer'],
  ['a state that no peer is in', { ...swims[1], rumours: [{ ...rumour, state: 'sad' }] }, 'state'],
  ['257 rumours', { ...swims[0], rumours: Array.from({ length: 257 }, () => rumour) }, 'rumours'],
  ['evidence of nothing', { ...swims[0], evidence: [{ ...evidence, found: 'x' }] }, 'found'],
  ['a count past 2^48', { ...swims[0], n: 2 ** 48 + 1 }, 'n'],
  ['a count below 0', { ...swims[1], incarnation: -1 }, 'incarnation'],
  ['a target too long', { ...swims[2], target: 'x'.repeat(129) }, 'target'],
  ['an answer that is neither yes nor no', { ...swims[3], ok: 1 }, 'ok'],
  ['a kind that there is not', { t: 'sing' }, 'message: t'],
])('rejects a probe with %s and names the invalid field', (_, message, field) => {
  const parsed = parsePeerMessage({ t: 'swim', message });
  expect(parsed.tag === 'broken' && parsed.reason.startsWith(`swim: ${field}: must be`)).toBe(true);
});

test('drops unknown fields from a probe', () => {
  const [ping] = swims;
  const newer = { ...ping, mood: 'fine', rumours: [{ ...rumour, mood: 'fine' }] };
  const parsed = parsePeerMessage({ t: 'swim', message: newer });
  expect(parsed.tag === 'message' && parsed.message).toEqual({ t: 'swim', message: ping });
});

test('sends the fields that 0.24.0 requires', () => {
  const [a, b] = pair();
  const sent = (effects: readonly PeerEffect[], t: string) =>
    only(effects, 'send').find(({ message }) => message.t === t)?.message;
  expect(sent(a.hear(b, { t: 'digest', digest: 'other' }), 'vector')).toMatchObject({ asksFacts: true });
  const create = { type: 'app.create', app, name: 'blog', fallbackName: 'blog' } as Command;
  const asked = sent([...a.command(create), ...b.command(create)], 'command');
  expect(asked).toMatchObject({ command: { type: '' }, context: { user: '', request: null } });
  a.state = { ...a.state, storage: { code: 'disk_full', message: 'Full' } };
  expect(sent(a.hear(b, asked!), 'result')).toMatchObject({ result: { ok: false }, vector: {} });
});
