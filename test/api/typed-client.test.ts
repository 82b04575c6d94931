import { globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, expectTypeOf, test } from 'vitest';
import { ok } from '../../agent/api/api.ts';
import { route } from '../../agent/api/router.ts';
import type { ApiClient } from '../../src/api/client.ts';
import type { DomainResource } from '../../src/api/routing/domain.ts';
import { appEndpoints } from '../../src/api/endpoints/apps.ts';

const root = resolve(import.meta.dirname, '../..');
const textOf = (file: string): string => readFileSync(join(root, file), 'utf8');
const filesWith = (pattern: RegExp): string[] =>
  globSync('{cli,dashboard}/**/*.{ts,tsx}', { cwd: root })
    .filter((file) => pattern.test(textOf(file)))
    .toSorted();

/** Never runs: `npm run check` fails if the compiler accepts one of the wrong calls. */
export async function checkedByCompiler(api: ApiClient, app: string): Promise<void> {
  const [listed] = await api.get(`/apps/${app}/domains?a=b/c`);
  expectTypeOf(listed).toEqualTypeOf<DomainResource | undefined>();
  const added = await api.post(`/apps/${app}/domains`, { hostname: 'a.test' });
  expectTypeOf(added).toEqualTypeOf<DomainResource>();
  // @ts-expect-error a misspelled path
  await api.get(`/apps/${app}/domain`);
  // @ts-expect-error a missing parameter
  await api.get('/kith/apps/volumes');
  // @ts-expect-error one of two paths is unknown
  await api.get(app === '' ? '/apps' : '/aps');
  // @ts-expect-error any string
  await api.get(app);
  // @ts-expect-error an asserted result
  await api.get<DomainResource>('/apps');
  // @ts-expect-error another method
  await api.put(`/apps/${app}/domains`, { hostname: 'a.test' });
  // @ts-expect-error a missing body
  await api.post(`/apps/${app}/domains`);
  // @ts-expect-error a field of the wrong type
  await api.patch(`/apps/${app}`, { maintenance: 'on' });
  // @ts-expect-error an unknown field
  await api.patch(`/apps/${app}`, { name: 'a', maintainance: true });
  // @ts-expect-error a handler with another result
  route(appEndpoints.info, () => ok({ name: app }));
}

test("clients know every group of endpoints, except for Docker's registry protocol", () => {
  const listed: readonly string[] = textOf('src/api/endpoints/all.ts').match(/(?<=typeof )\w+/g) ?? [];
  const groups = globSync('src/api/endpoints/*.ts', { cwd: root }).flatMap(
    (file) => textOf(file).match(/(?<=^export const )\w+Endpoints\b/gm) ?? [],
  );
  expect(groups.filter((group) => !listed.includes(group))).toEqual(['distributionEndpoints']);
});

test('only the import and the polling hook use the unchecked calls', () => {
  expect(filesWith(/\bapi\s*\.replay\(|import \{[^}]*\bread\b[^}]*\} from '[^']*\/api\.ts'/)).toEqual([
    'cli/lib/deploys/import/app-steps.ts',
    'dashboard/lib/resource.ts',
  ]);
});

test('the dashboard and the API client of the CLI load neither the declarations nor zod', () => {
  const found = filesWith(/^import (?!type )[^;]*(?:'zod'|\/api\/endpoints\/)/m);
  expect(found.filter((file) => /^(?:dashboard|cli\/lib\/api)\//.test(file))).toEqual([]);
});
