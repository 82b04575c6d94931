import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { AgentMessage } from '../../../agent/network/router/control/control.ts';
import { DeltaDecoder, DeltaEncoder } from '../../../agent/network/router/control/deltas.ts';
import { applyDelta, deltaBetween } from '../../../src/network/routing/table-delta.ts';
import { routeApp, tableOf, target } from './helpers/test-router.ts';

const overWire = <T>(value: T): T => JSON.parse(JSON.stringify(value));

function asMaps(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return new Map(Object.entries(value).map(([key, each]) => [key, asMaps(each)]));
}

test('a series of deltas equals the whole tables', () => {
  const key = fc.constantFrom('a', 'b', '7', 'constructor', '__proto__');
  const leaf = fc.constantFrom<unknown>(null, undefined, 0, '', false, [], [{ a: 1 }]);
  const nested = (inner: fc.Arbitrary<unknown>) => fc.dictionary(key, fc.oneof(leaf, inner), { maxKeys: 4 });
  fc.assert(
    fc.property(fc.array(nested(nested(nested(leaf)))), (tables) => {
      let received = {};
      for (const [at, table] of tables.entries()) {
        received = applyDelta(received, overWire(deltaBetween(tables[at - 1] ?? {}, table)));
        expect(asMaps(received)).toEqual(asMaps(overWire(table)));
      }
    }),
    { seed: 1 },
  );
});

function manyApps(port: number): AgentMessage {
  const others = Array.from({ length: 300 }, (_, at) => [`other-${at}`, routeApp([target({ port: at })])]);
  const table = tableOf(routeApp([target({ port })]));
  return {
    t: 'table',
    n: port,
    keys: {},
    table: { ...table, apps: { ...Object.fromEntries(others), ...table.apps } },
  };
}

test('sends only the app that changed', () => {
  const [encoder, decoder] = [new DeltaEncoder(), new DeltaDecoder()];
  decoder.decode(overWire(encoder.encode(manyApps(1))));
  const next = manyApps(2);
  const sent = overWire(encoder.encode(next));
  expect(JSON.stringify(sent)).not.toContain('other-');
  expect(decoder.decode(sent)).toEqual(next);
});
