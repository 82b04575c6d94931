import { setImmediate } from 'node:timers/promises';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { PeerLoop } from '../../agent/peer/peer-loop.ts';
import type { PeerEffect } from '../../src/peer/effects.ts';
import { benches } from './builders.ts';

const TAGS =
  'persist send sendOps gossip answer probePorts askRouter challenge members dyno oneOffLease removeDyno warm saveNaps release duties holdAddresses address routes alarm'.split(
    ' ',
  ) as PeerEffect['tag'][];

function createLoop(tags = TAGS) {
  const { state } = benches(1)[0]!;
  const loop = new PeerLoop(state, pino({ level: 'silent' }));
  const performed: string[] = [];
  for (const tag of tags) loop.perform(tag, () => performed.push(tag));
  onTestFinished(() => loop.close());
  return { loop, state, performed };
}

test('keeps events that arrive before the start', async () => {
  const { loop, state, performed } = createLoop();
  loop.dispatch({ tag: 'load', load: 3 });
  const loaded = loop.changes.when(() => loop.state.load === 3, { withinMs: Infinity });
  expect([loop.state.load, performed]).toEqual([0, []]);
  loop.start({ state, effects: [] });
  expect(await loaded).toBe(true);
});

test('does not start while an effect has no performer', () => {
  const { loop, state } = createLoop(TAGS.filter((tag) => tag !== 'warm'));
  expect(() => loop.start({ state, effects: [] })).toThrow('No part performs these effects: warm');
});

test('answers only after the write is durable', async () => {
  const { loop, state, performed } = createLoop();
  const written = Promise.withResolvers<void>();
  loop.perform('persist', () => written.promise);
  loop.start({
    state,
    effects: [
      { tag: 'persist', ops: [], records: {} },
      { tag: 'answer', id: '1', result: { ok: true, ops: [] } },
    ],
  });
  await setImmediate();
  expect(performed).not.toContain('answer');
  written.resolve();
  await setImmediate();
  expect(performed).toContain('answer');
});

test('does not answer a write that was still queued when the loop closed', async () => {
  const { loop, state, performed } = createLoop();
  const persist = { tag: 'persist', ops: [], records: {} } as const;
  loop.start({
    state,
    effects: [persist, persist, { tag: 'answer', id: '1', result: { ok: true, ops: [] } }],
  });
  loop.close();
  await setImmediate();
  expect(performed).toEqual(['persist']);
});

test('follows routes behind a write that hangs, but still does not answer', () => {
  const { loop, state, performed } = createLoop();
  loop.perform('persist', () => new Promise(() => {}));
  const answer = { tag: 'answer', id: '1', result: { ok: true, ops: [] } } as const;
  loop.start({ state, effects: [{ tag: 'persist', ops: [], records: {} }, answer, { tag: 'routes' }] });
  expect(performed).toEqual([]);
  loop.dispatch({ tag: 'storage', error: { code: 'disk_full', message: 'Hung' } });
  expect([performed.includes('routes'), performed.includes('answer')]).toEqual([true, false]);
});
