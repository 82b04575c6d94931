import { fromMap, fromValues } from '../../lib/collections/from-values.ts';
import type { App } from '../apps/app-types.ts';
import type { View } from '../view.ts';
import { overlaps, rangeKey } from './port-range.ts';
import type { PublishedPort } from './published-types.ts';

export type PortClaim = {
  readonly app: App;
  readonly port: PublishedPort;
  /** An overlapping, older claim from the other side of a partition. This claim has no effect while that one lasts. */
  readonly lostTo: PortClaim | null;
};

const claimed = fromValues((app: App) =>
  app.destroyed ? [] : [...app.published.values()].map((port) => ({ app, port })),
);

const settled = fromMap((apps: ReadonlyMap<unknown, App>): readonly PortClaim[] => {
  const claims: PortClaim[] = [];
  const idOf = ({ app, port }: Omit<PortClaim, 'lostTo'>): string => `${app.id} ${rangeKey(port)}`;
  const oldestFirst = claimed(apps).toSorted(
    (a, b) => a.port.since - b.port.since || (idOf(a) < idOf(b) ? -1 : 1),
  );
  for (const claim of oldestFirst) {
    const winner = claims.find(({ port, lostTo }) => lostTo === null && overlaps(port, claim.port));
    claims.push({ ...claim, lostTo: winner ?? null });
  }
  return claims;
});

/** The published ports of all live apps, oldest first. */
export function portClaims({ apps }: Pick<View, 'apps'>): readonly PortClaim[] {
  return settled(apps);
}

/** The claims that hosts serve. None overlap. */
export function servedClaims(view: Pick<View, 'apps'>): readonly PortClaim[] {
  return portClaims(view).filter(({ lostTo }) => lostTo === null);
}
