import { pointsOf } from '../restore-points/points.ts';
import { replacedInReach } from '../reach.ts';
import type { App } from '../apps/app-types.ts';
import type { View } from '../view.ts';
import type { DumpCopy, PointCopy } from './copy-types.ts';

/** The restore points of all apps that exist. A project's point is one copy. */
export function pointCopies({ apps }: View): readonly PointCopy[] {
  const all = [...apps.values()]
    .flatMap((app) => (app.destroyed ? [] : pointsOf(app).map((point) => ({ app, point }))))
    .filter(({ point }) => point.isEmpty !== true);
  return [...Map.groupBy(all, ({ point }) => point.id)].map(([id, shares]) => ({
    kind: 'point',
    id,
    shares,
  }));
}

/** The data that restores have put into the trash. `now` is in wall ms. */
export function replacedCopies(app: App, now: number): readonly DumpCopy[] {
  return replacedInReach(app, now).map(({ id, addon, archive: blob, bytes, at }) => ({
    kind: 'dump',
    id: id.slice(0, 8),
    subject: { type: 'database', app: app.id, addon: addon.id },
    peer: null,
    at,
    bytes,
    blob,
    addon,
    point: null,
    replaced: id,
  }));
}

export function dumpsOf({ id, shares }: PointCopy): readonly DumpCopy[] {
  return shares.flatMap(({ app, point: { databases, at } }) =>
    databases.flatMap(({ addon: addonId, archive: blob, bytes }): readonly DumpCopy[] => {
      const addon = app.addons.get(addonId);
      if (addon === undefined) return [];
      const subject = { type: 'database', app: app.id, addon: addonId } as const;
      return [
        {
          kind: 'dump',
          id: `${id}-${addonId.slice(-6)}`,
          subject,
          peer: null,
          at,
          bytes,
          blob,
          addon,
          point: id,
        },
      ];
    }),
  );
}
