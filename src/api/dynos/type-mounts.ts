import type { App } from '../../ledger/apps/app-types.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { View } from '../../ledger/view.ts';
import { mountedByOneOff, type Borrower } from '../../ledger/volumes/lent-volumes.ts';
import { hostOfPreviousRelease } from '../../previous-release.ts';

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

/** The paths at which other process types have volumes, while a one-off dyno has only files that end with it. */
export function unmountedField(
  view: View,
  peers: readonly PeerStatus[],
  dyno: Borrower,
): { readonly unmounted?: readonly TypeMounts[] } {
  const all = typeMountsOf(dyno.app);
  const mounted = mountedByOneOff(view, dyno, hostOfPreviousRelease(peers) === undefined);
  const own = new Set(mounted.map(({ path }) => path));
  const unmounted = all
    .map((each) => ({ type: each.type, paths: each.paths.filter((path) => !own.has(path)) }))
    .filter(({ paths }) => paths.length > 0);
  return unmounted.length === 0 ? {} : { unmounted };
}
