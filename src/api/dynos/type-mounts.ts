import type { App } from '../../ledger/apps/app-types.ts';
import { lentTo } from '../../ledger/volumes/shares.ts';

/** The paths at which a process type mounts volumes. A one-off dyno or job of that type gets them too. */
export type TypeMounts = { readonly type: string; readonly paths: readonly string[] };

/** Lists `web` first, and the other types by name. */
export function typeMountsOf({ volumes, shares }: App): readonly TypeMounts[] {
  const mounts = [
    ...volumes.values().flatMap(({ mount }) => (mount === null ? [] : [mount])),
    ...shares.values(),
  ];
  return [...Map.groupBy(mounts, ({ type }) => type)]
    .map(([type, own]) => ({ type, paths: own.map(({ path }) => path).toSorted() }))
    .toSorted((a, b) => Number(b.type === 'web') - Number(a.type === 'web') || a.type.localeCompare(b.type));
}

/** The paths at which other process types have volumes, while `type` has only files that end with its dyno. */
export function unmountedField(app: App, type: string): { readonly unmounted?: readonly TypeMounts[] } {
  const all = typeMountsOf(app);
  const own = new Set(
    all.find((each) => each.type === type)?.paths ?? lentTo(app, type).map(({ path }) => path),
  );
  const unmounted = all
    .map((each) => ({ type: each.type, paths: each.paths.filter((path) => !own.has(path)) }))
    .filter(({ paths }) => paths.length > 0);
  return unmounted.length === 0 ? {} : { unmounted };
}
