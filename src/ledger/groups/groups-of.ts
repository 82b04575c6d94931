import { hash } from 'node:crypto';
import type { ProcessType } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import type { View } from '../view.ts';
import { valuesWhere } from '../../lib/collections/from-values.ts';
import { compareHlc } from '../hlc.ts';

/** Part of the reserved block 240.0.0.0/4, which no home network or VPN needs to reach. */
export const SERVICE_NETWORK = '246.0.0.0/8';

export type NameHolder = { readonly name: string; readonly app: App; readonly type: ProcessType };

export type Group = {
  readonly id: string;
  readonly name: string;
  readonly apps: readonly App[];
  /** The app that has been in the group longest. Its owner owns the group. */
  readonly first: App;
  /** By the name's address. If a split gave a name to two apps, the older app has it. */
  readonly holders: ReadonlyMap<string, NameHolder>;
};

const appsInGroups = valuesWhere((app: App) => app.group !== null && !app.destroyed);
const known = new WeakMap<View['apps'], ReadonlyMap<string, Group>>();

/** The groups of live apps, by id. */
export function groupsOf({ apps }: Pick<View, 'apps'>): ReadonlyMap<string, Group> {
  const groups = known.get(apps) ?? collect(apps);
  known.set(apps, groups);
  return groups;
}

/** A name's address never changes, because programs such as nginx look it up only once. */
export function serviceAddress(name: string): string {
  const octets = hash('sha256', name.toLowerCase(), 'buffer').subarray(0, 3);
  return SERVICE_NETWORK.replace('0.0.0/8', octets.join('.'));
}

function collect(all: View['apps']): ReadonlyMap<string, Group> {
  const members = appsInGroups(all).toSorted((a, b) => a.createdAt - b.createdAt || (a.id < b.id ? -1 : 1));
  const groups = new Map<string, Group>();
  for (const [id, apps] of Map.groupBy(members, (app) => app.group?.id ?? ''))
    groups.set(id, {
      id,
      name: apps[0]?.group?.name ?? '',
      apps,
      first: apps.reduce(earlierMember),
      holders: holdersAmong(apps),
    });
  return groups;
}

function earlierMember(a: App, b: App): App {
  const [left, right] = [a.group?.joinedAt, b.group?.joinedAt];
  const order =
    (a.group?.place ?? 0) - (b.group?.place ?? 0) || (left && right ? compareHlc(left, right) : 0);
  return order <= 0 ? a : b;
}

/** Of two apps with the same name, the first in the list has it. */
export function holdersAmong(apps: readonly App[]): Group['holders'] {
  const claims = apps.flatMap((app) =>
    (app.group?.services ?? []).flatMap(({ type, names }) => names.map((name) => ({ name, app, type }))),
  );
  const holders = new Map<string, NameHolder>();
  for (const claim of claims) {
    const address = serviceAddress(claim.name);
    if (!holders.has(address)) holders.set(address, claim);
  }
  return holders;
}
