import { expect, test } from 'vitest';
import { Routes } from '../../../agent/network/router/routes.ts';
import type { AppId } from '../../../src/ids.ts';
import type { RouteTable } from '../../../src/network/routing/table.ts';

test('a new table wakes a held request only once, even if it is held again', () => {
  const routes = new Routes({ inFlightPerDynoMax: 1, upgradesPerDynoMax: 1 });
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- only what setTable reads
  const table = { members: [], localDynos: {}, apps: {} } as unknown as RouteTable;
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- any text is an id here
  const app = 'app' as AppId;
  let woken = 0;
  const hold = (): void => {
    routes.hold(app, () => {
      woken += 1;
      if (woken > 10) throw new Error('woken again and again by one table');
      hold();
    });
  };
  hold();
  routes.setTable(table);
  expect(woken).toBe(1);
  routes.setTable(table);
  expect(woken).toBe(2);
});
