import { z } from 'zod';
import type { LocalPeer } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { groupsOf } from '../../ledger/groups/groups-of.ts';
import type { View } from '../../ledger/view.ts';
import { MARKER_VAR } from '../../lib/settings/compose-marker.ts';
import { jsonOrNull } from '../../lib/text/json-or-null.ts';

export type FoundProject = {
  /** The id of its group. */
  readonly id: string;
  readonly name: string;
  readonly entry: string | null;
  /** In the order of starting. */
  readonly services: readonly {
    readonly service: string;
    readonly app: App;
    readonly images: readonly string[];
  }[];
};

const marker = z.object({
  project: z.string(),
  service: z.string(),
  depth: z.number().default(0),
  /** Those that a catalogue entry has asked for. */
  images: z.array(z.string()).default([]),
  catalogue: z.object({ entry: z.string() }).optional(),
});

/** A project is a group whose apps have its marker, so it needs no revision. */
export function findProjects(view: View, peer: Pick<LocalPeer, 'open'>): readonly FoundProject[] {
  return [...groupsOf(view).values()].flatMap(({ id, name, apps }) => {
    const services = apps
      .flatMap((app) => {
        const found = markerOf(app, peer);
        return found?.project === name ? [{ ...found, app }] : [];
      })
      .sort((a, b) => a.depth - b.depth || a.app.name.localeCompare(b.app.name));
    return services.length === 0
      ? []
      : [{ id, name, entry: services[0]?.catalogue?.entry ?? null, services }];
  });
}

function markerOf(app: App, peer: Pick<LocalPeer, 'open'>): z.output<typeof marker> | undefined {
  const sealed = app.config.get(MARKER_VAR)?.value;
  if (sealed == null) return undefined;
  try {
    return marker.safeParse(jsonOrNull(peer.open(app.id, MARKER_VAR, sealed))).data;
  } catch {
    // A host that still waits for the cluster's key must serve the dashboard's overview too.
    return undefined;
  }
}
