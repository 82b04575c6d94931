import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { AppId, DynoId, PeerId } from '../../../src/ids.ts';
import {
  decideInternalPort,
  type PortProgress,
  type PortView,
} from '../../../src/network/routing/ports/decide-internal-port.ts';
import type { InternalPortRoute, RouteTarget } from '../../../src/network/routing/table.ts';

const dyno = (name: string, fields: Partial<RouteTarget> = {}): RouteTarget => ({
  dyno: name as DynoId,
  name,
  peer: 'p' as PeerId,
  local: true,
  host: '127.0.0.1',
  port: 1,
  ...fields,
});
const port = (fields: Partial<InternalPortRoute> = {}): InternalPortRoute => ({
  app: 'a' as AppId,
  type: 'server',
  wanted: 1,
  starting: false,
  up: [],
  ...fields,
});
const view: PortView = { connections: () => 0, isEjected: () => false };
const fresh: PortProgress = { attempts: 0, attemptsMax: 10, isOverdue: false };
const decide = (given: InternalPortRoute | undefined, progress: Partial<PortProgress> = {}, seen = view) =>
  decideInternalPort(given, seen, { ...fresh, ...progress }, [0, 0]);

test('tries a dyno that is up and skips an ejected one', () => {
  const up = [dyno('one'), dyno('two')];
  const isEjected = (target: RouteTarget): boolean => target.name === 'one';
  expect(decide(port({ up }), {}, { ...view, isEjected })).toEqual({ tag: 'try', target: up[1] });
});

test('waits for a wanted or starting dyno until the timeout', () => {
  expect(decide(port())).toEqual({ tag: 'hold' });
  expect(decide(port({ wanted: 0, starting: true }))).toEqual({ tag: 'hold' });
  expect(decide(port({ wanted: 0 }))).toEqual({ tag: 'fail', desc: 'No dynos running' });
  expect(decide(port(), { isOverdue: true })).toEqual({ tag: 'fail', desc: 'No dyno up in time' });
});

test('waits until the timeout when all dynos are ejected', () => {
  const seen = { ...view, isEjected: () => true };
  expect(decide(port({ up: [dyno('one')] }), {}, seen)).toEqual({ tag: 'hold' });
  expect(decide(port({ up: [dyno('one')] }), { isOverdue: true }, seen).tag).toBe('fail');
});

test('fails when the port is closed or attempts run out', () => {
  expect(decide(undefined)).toEqual({ tag: 'fail', desc: 'Port closed' });
  expect(decide(port({ up: [dyno('one')] }), { attempts: 10 }).tag).toBe('fail');
});

test('never holds an overdue connection', () => {
  fc.assert(
    fc.property(
      fc.nat(3),
      fc.boolean(),
      fc.nat(2),
      fc.array(fc.boolean()),
      (count, starting, wanted, ejected) => {
        const up = Array.from({ length: count }, (_, i) => dyno(`${i}`));
        const seen = { ...view, isEjected: (target: RouteTarget) => ejected[Number(target.name)] ?? false };
        expect(decide(port({ up, starting, wanted }), { isOverdue: true }, seen).tag).not.toBe('hold');
      },
    ),
  );
});
