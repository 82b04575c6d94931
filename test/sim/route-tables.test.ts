import { expect, test } from 'vitest';
import { nextRoutes, routeTable, type BuiltRoutes } from '../../src/peer/routes/route-table.ts';
import { Stage } from './stage.ts';

const SETTINGS = { domain: null, internalHost: '127.64.0.1' };

test('a route table that is built step by step equals one that is built at once', () => {
  const stage = new Stage(3);
  const [blog, shop] = [stage.deployed('blog', 3), stage.deployed('shop', 3)];
  const [here, other] = [stage.peer(0), stage.peer(1)];
  const blank = stage.create(here, 'blank');
  let built: BuiltRoutes = nextRoutes(null, here.state, 1, SETTINGS);
  const untouched = built.table.apps[blank];
  for (const change of [
    () => stage.do(here, { type: 'port.open', app: blog, process: 'web', number: 61_500 }),
    () => stage.deploy(other, shop, 'two'),
    () => other.crash('agent-down'),
    () => other.start(),
    () => other.stall(10_000, 'serving'),
    () => stage.do(here, { type: 'formation.scale', app: shop, updates: [{ type: 'web', quantity: 0 }] }),
    () => stage.do(here, { type: 'member.remove', peer: other.peer }),
    () => stage.do(here, { type: 'app.destroy', app: blog }),
  ]) {
    change();
    for (let turn = 0; turn < 100; turn += 1) {
      built = nextRoutes(built, here.state, 1, SETTINGS);
      expect(built.table).toEqual(routeTable(here.state, 1, SETTINGS));
      stage.run(5 * turn);
    }
  }
  expect(built.table.apps[blank]).toBe(untouched);
});
