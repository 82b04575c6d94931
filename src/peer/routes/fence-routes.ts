import type { AddonId } from '../../ids.ts';
import type { NetworkedDyno } from '../../interfaces/group-network.ts';
import { findAddonById } from '../../ledger/addons/attachments.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { isIsolated } from '../../ledger/apps/isolation.ts';
import { groupsOf } from '../../ledger/groups/groups-of.ts';
import type { Sealed } from '../../ledger/values.ts';
import type { View } from '../../ledger/view.ts';
import { serverKind } from '../../lib/databases/engines.ts';
import { INTERNAL_HOST } from '../../lib/names/internal-host.ts';
import { withoutRotation, type Fence, type LoginRule } from '../../network/routing/ports/fences.ts';
import type { RouteTable } from '../../network/routing/table.ts';

/** Returns an empty text if this host lacks the key. */
type Open = (addon: AddonId, name: string, sealed: Sealed) => string;

/** The fences of the local dynos. The services of a copied project share their ports and add-ons. */
export function fenceRoutes(
  view: View,
  dynos: readonly NetworkedDyno[],
  open: Open,
): Pick<RouteTable, 'fences'> {
  const fences: Record<string, Fence> = {};
  for (const { app: id, host, isGuest } of dynos) {
    const app = view.apps.get(id);
    if (app === undefined || isGuest === true || !isIsolated(app)) continue;
    const mates =
      groupsOf(view)
        .get(app.group?.id ?? '')
        ?.apps.filter(isIsolated) ?? [];
    const apps = [...new Set([app, ...mates])];
    fences[host] = { apps: apps.map((each) => each.id), addons: addonPorts(view, apps, open) };
  }
  return Object.keys(fences).length === 0 ? {} : { fences };
}

function addonPorts(view: View, apps: readonly App[], open: Open): Fence['addons'] {
  const ports: Record<string, LoginRule | null> = {};
  const attached = apps.flatMap(({ attachments }) => [...attachments.values()]);
  for (const { id, service, config } of attached.flatMap(({ addon }) => findAddonById(view, addon) ?? [])) {
    const engine = serverKind(service)?.engine;
    for (const [name, sealed] of config) {
      const url = sealed === null ? null : URL.parse(open(id, name, sealed));
      if (url?.hostname !== INTERNAL_HOST) continue;
      const users = [...(ports[url.port]?.users ?? []), withoutRotation(url.username)];
      ports[url.port] = engine === undefined ? (ports[url.port] ?? null) : { engine, users };
    }
  }
  return ports;
}
