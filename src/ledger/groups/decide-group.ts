import { PlatformError } from '../../errors.ts';
import type { App } from '../apps/app-types.ts';
import { mustApp } from '../apps/decide-app.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { RELEASE_TYPE } from '../releases/release-status.ts';
import type { View } from '../view.ts';
import type { AppGroup } from './group-types.ts';
import { groupsOf, serviceAddress } from './groups-of.ts';
import { mustNotJoinOriginal } from '../apps/isolation.ts';

/** Bounds the firewall rules of each dyno. */
const GROUP_NAMES_MAX = 250;

export function setGroup(fold: Fold, { app: id, group }: CommandOf<'group.set'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, id);
  if (group !== null) {
    mustHaveSoundTypes(group);
    mustNotJoinOriginal(fold.view, app, group.id);
    mustBeOnlyGroup(fold.view, group);
    mustHaveFreeNames(fold.view, app, group);
  }
  if (textOf(group) === textOf(app.group)) return [];
  const placed = group && { ...group, place: placeIn(fold.view, app, group) };
  return [{ parents: headsOf(state.group.writes), body: { kind: 'group.set', app: id, group: placed } }];
}

function placeIn(view: View, app: App, { id }: AppGroup): number {
  if (app.group?.id === id) return app.group.place ?? 0;
  const members = groupsOf(view).get(id)?.apps ?? [];
  return members.reduce((place, { group }) => Math.max(place, (group?.place ?? 0) + 1), 0);
}

function textOf(group: AppGroup | null): string {
  return JSON.stringify([
    group?.id,
    group?.services.map(({ type, names, ports }) => [type, names, ports]),
    group?.isOpen,
    group?.networks?.map(({ name, user }) => [name, user]),
  ]);
}

function mustHaveSoundTypes({ services }: AppGroup): void {
  for (const [type, entries] of Map.groupBy(services, (service) => service.type)) {
    if (type === RELEASE_TYPE) {
      throw new PlatformError('invalid_params', `Cannot name "${type}": it runs once, before each release`, {
        hint: 'Choose a long-running process type',
      });
    }
    if (entries.length > 1) {
      throw new PlatformError('invalid_params', `Process type "${type}" is listed more than once`, {
        hint: 'List it once, with all its names',
      });
    }
  }
}

/** The requester checked its rights on the group with this id, and may not have known of another. */
function mustBeOnlyGroup(view: View, { id, name }: AppGroup): void {
  const groups = groupsOf(view);
  if (groups.has(id) || !groups.values().some((group) => group.name === name)) return;
  throw new PlatformError('conflict', `Another user has just created the group "${name}"`, {
    hint: 'Try again, or choose another name',
  });
}

function mustHaveFreeNames(view: View, app: App, group: AppGroup): void {
  const holders = [...(groupsOf(view).get(group.id)?.holders ?? [])];
  const taken = new Map(holders.filter(([, holder]) => holder.app.id !== app.id));
  for (const { type, names } of group.services) {
    for (const name of names) {
      const holder = taken.get(serviceAddress(name));
      if (holder !== undefined) {
        const found = `${holder.type} of "${holder.app.name}" has the name "${holder.name}"`;
        throw new PlatformError('conflict', `Cannot use "${name}" in the group "${group.name}": ${found}`, {
          hint: 'Choose another name or another group',
        });
      }
      taken.set(serviceAddress(name), { name, app, type });
    }
  }
  if (taken.size <= GROUP_NAMES_MAX) return;
  throw new PlatformError('conflict', `The group "${group.name}" would exceed ${GROUP_NAMES_MAX} names`, {
    hint: 'Remove some names first',
  });
}
