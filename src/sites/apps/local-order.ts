import { remembered } from '../../lib/collections/remembered.ts';
import type { AppId } from '../../ids.ts';
import type { LocalPeer } from '../../interfaces/local-peer.ts';
import { digest } from '../../ledger/codec.ts';
import { fileKey } from '../../ledger/containers/container-types.ts';
import { pathOfKey, type Setting } from '../../ledger/ordered-apps/setting.ts';
import { appOfRule } from '../../ledger/traffic/routing-rules.ts';
import type { View } from '../../ledger/view.ts';
import type { AppGroup } from '../../ledger/groups/group-types.ts';
import { groupsOf } from '../../ledger/groups/groups-of.ts';
import type { AppOrder } from './apps-part.ts';
import { localIdOf } from '../../ledger/ordered-apps/local-app.ts';

/** Identifies what an order asks for. A site's ledger has `version` only sealed, so the mark gives no var away. */
export const markOf = remembered(({ version, config }: AppOrder): string =>
  digest(
    JSON.stringify([
      version,
      Object.keys(config)
        .sort()
        .map((key) => [key, config[key]]),
    ]),
  ).slice(0, 26),
);

/** An order's settings with the site's ids for other apps, and with its files sealed. */
export function localSettings(view: View, order: AppOrder, seal: LocalPeer['seal']): readonly Setting[] {
  const local = (id: string): AppId => localIdOf(view, id as AppId);
  return order.settings.map((each): Setting => {
    if (each.kind === 'file' && each.value !== null) {
      const sealed = seal(local(order.app), fileKey(pathOfKey(each.key)), each.value.content);
      return { ...each, value: { ...each.value, content: Buffer.from(sealed).toString('base64') } };
    }
    if (each.kind === 'share' && each.value !== null)
      return { ...each, value: { ...each.value, owner: local(each.value.owner) } };
    if (each.kind === 'container' && each.value !== null) {
      const privileges = each.value.privileges.map((one) =>
        one.kind === 'network_of' ? { ...one, app: local(one.app) } : one,
      );
      return { ...each, value: { ...each.value, privileges } };
    }
    if (each.kind === 'group' && each.value !== null)
      return { ...each, value: { ...each.value, id: localGroupId(view, local(order.app), each.value) } };
    if (each.kind !== 'rule' || each.value === null) return each;
    const target = appOfRule(each.key, each.value);
    return target === null ? each : { ...each, value: each.value.replace(target, local(target)) };
  });
}

/** A project's apps are adopted one by one, and must reach each other meanwhile. So their group keeps its id. */
function localGroupId(view: View, app: AppId, { id, name }: Pick<AppGroup, 'id' | 'name'>): string {
  const site = view.apps.get(app)?.ordered?.site;
  const group = groupsOf(view)
    .values()
    .find((each) => each.name === name);
  return group?.apps.some(({ ordered }) => ordered?.adoption !== undefined && ordered.site === site) === true
    ? group.id
    : id;
}
