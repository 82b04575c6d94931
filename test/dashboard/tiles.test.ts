import { expect, test } from 'vitest';
import { entryNames } from '../../cli/lib/deploys/catalogue/entries.ts';
import { appsToOpen, groupApps, stateOfAll } from '../../dashboard/home/group-apps.ts';
import { CATEGORIES } from '../../dashboard/icons/programs.ts';
import { isInternalVar } from '../../dashboard/lib/internal-vars.ts';
import type { AppOverview } from '../../src/api/monitoring/overview.ts';
import { ADDON_VAR, PROVIDER_VAR } from '../../src/lib/databases/servers.ts';
import { REPLICATED_VAR } from '../../src/lib/databases/takes-orders.ts';
import { COMPLETED_VAR, MARKER_VAR } from '../../src/lib/settings/compose-marker.ts';
import { ARG_PREFIX } from '../../src/lib/settings/sealed-words.ts';

function app(name: string, project: string | null, state = 'up'): AppOverview {
  const rests = state === 'stopped' || state === 'completed';
  return {
    id: name,
    name,
    ...(project !== null && { project: { name: project, completed: state === 'completed' } }),
    formation: [{ type: 'web', quantity: rests ? 0 : 1 }],
    state: rests ? 'stopped' : state,
  } as unknown as AppOverview;
}

test('a project is one tile, apart from an app of the same name', () => {
  const groups = groupApps([
    app('shop-db', 'shop'),
    app('shop', null),
    app('shop-web', 'shop'),
    app('git', 'gitea'),
  ]);
  expect(groups.map(({ name, apps }) => `${name} ${apps.length}`)).toEqual(['git 1', 'shop 2', 'shop 1']);
});

test('a project opens the app that has its name', () => {
  expect(appsToOpen([app('admin', 'shop'), app('shop', 'shop')])[0]?.name).toBe('shop');
});

test.each([
  ['up', 'up', 'up'],
  ['up', 'down', 'down'],
  ['up', 'starting', 'starting'],
  ['up', 'stopped', 'partly stopped'],
  ['up', 'completed', 'up'],
  ['stopped', 'completed', 'stopped'],
])('a project whose services are %s and %s is %s', (first, second, expected) => {
  expect(stateOfAll([app('a', 'shop', first), app('b', 'shop', second)])).toBe(expected);
});

test('every entry of the catalogue has one category and an icon', () => {
  expect(CATEGORIES.flatMap(({ programs }) => Object.keys(programs)).sort()).toEqual(entryNames());
});

test("hides Kith's records, but not the settings that start with KITH_", () => {
  const records = [MARKER_VAR, COMPLETED_VAR, `${ARG_PREFIX}1`, PROVIDER_VAR, ADDON_VAR, REPLICATED_VAR];
  const names = [...records, 'KITH_HTTP2', 'KITH_DOTTED_a_2Eb', 'KITH_COMPOSER'];
  expect(names.filter((name) => isInternalVar(name, { database_server: true }))).toEqual(records);
});
