import { expect, test } from 'vitest';
import type { DynoId, PeerId } from '../../../src/ids.ts';
import { keepUnheard } from '../../../src/network/routing/keep-unheard.ts';
import { APP, routeApp, tableOf, target } from '../router/helpers/test-router.ts';

const at = (peer: string) =>
  target({ dyno: `dyno-${peer}` as DynoId, peer: peer as PeerId, local: false, port: 7_001 });
const here = target({ port: 4_000 });

test('keeps old routes only for peers that a restarted agent has not heard from', () => {
  const last = tableOf(routeApp([target({ port: 3_000 }), at('heard'), at('silent')]));
  const next = tableOf(routeApp([here]), { unheard: ['silent' as PeerId] });
  expect(keepUnheard(last, next).apps[APP]?.up).toEqual([here, at('silent')]);
  expect(keepUnheard(null, next)).toBe(next);
  expect(keepUnheard(last, tableOf(routeApp([here]))).apps[APP]?.up).toEqual([here]);
});
