import { serverKind } from '../../lib/databases/engines.ts';
import type { AppId } from '../../ids.ts';
import { findAddonById } from '../../ledger/addons/attachments.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { privilegesOf } from '../../ledger/containers/privileges.ts';
import { groupsOf } from '../../ledger/groups/groups-of.ts';
import { isTarget, planOf, targetsOf } from '../../ledger/rollouts/rollouts.ts';
import { appOfRule } from '../../ledger/traffic/routing-rules.ts';
import type { View } from '../../ledger/view.ts';

/** What the app has and its sites do not get. Each item completes "Sites do not get the app's …". */
export function leftOut(view: View, app: App): readonly string[] {
  return [...new Set([...hostThings(app), ...storedData(view, app), ...missingApps(view, app)])];
}

function* hostThings({ domains, pins, containers }: App): Generator<string> {
  if (domains.size > 0) yield 'custom domains';
  if (pins.size > 0) yield 'pins and devices';
  for (const { devices } of pins.values()) for (const device of devices) yield `device ${device}`;
  for (const container of containers.values()) {
    for (const { name, path } of privilegesOf(container, 'folder'))
      yield `host folder "${name}" at ${path}: each site needs a folder of that name`;
    if (privilegesOf(container, 'gpus').length > 0) yield 'GPU: each site needs its own';
  }
}

/** The ledger does not know which volumes have files, so all that are mounted count. */
function* storedData(view: View, { volumes, shares, attachments }: App): Generator<string> {
  const files = (name: string, path: string): string =>
    `files in the volume "${name}" at ${path}: a site's volume starts empty`;
  for (const { name, mount } of volumes.values()) if (mount !== null) yield files(name, mount.path);
  for (const { mount, links = [] } of volumes.values())
    for (const link of mount === null ? [] : links) yield `rows in ${link}: each site starts a new database`;
  for (const { owner, volume, path } of shares.values()) {
    const name = view.apps.get(owner)?.volumes.get(volume)?.name;
    if (name !== undefined) yield files(name, path);
  }
  for (const { addon, name } of attachments.values()) {
    const service = findAddonById(view, addon)?.service;
    if (service === undefined) continue;
    yield serverKind(service) === null
      ? `add-on ${name}: each site creates its own, and needs the provider "${service}"`
      : `data in ${name}: a site's database starts empty`;
  }
}

function* missingApps(view: View, { id, group, shares, routing, containers }: App): Generator<string> {
  const used = [
    ...(group === null ? [] : (groupsOf(view).get(group.id)?.apps ?? [])).map((each) => each.id),
    ...shares.values().map(({ owner }) => owner),
    ...[...routing].flatMap(([key, value]) => appOfRule(key, value) ?? []),
    ...containers.values().flatMap((each) => privilegesOf(each, 'network_of').map(({ app }) => app as AppId)),
  ];
  const sites = targetsOf(view, planOf(view, id));
  for (const other of used.flatMap((each) => view.apps.get(each) ?? []))
    if (!other.destroyed && sites.some((site) => !isTarget(planOf(view, other.id), site.id)))
      yield `related app "${other.name}": deploy it to the same sites`;
}
