import type { AppId } from '../../ids.ts';
import type { Duty } from '../duty.ts';
import type { View } from '../view.ts';

const PREFIX = 'history/';

/** A duty lasts until the last store is deleted. */
export function historyDuties(view: View): readonly Duty[] {
  return [...view.histories]
    .filter(([app, { stores }]) => keepsHistory(view, app) || stores.length > 0)
    .map(([app]) => ({ kind: 'history', key: PREFIX + app }));
}

export function serverOfDuty({ key }: Duty): AppId {
  return key.slice(PREFIX.length) as AppId;
}

export function keepsHistory({ histories, apps }: View, app: AppId): boolean {
  const server = apps.get(app);
  return histories.get(app)?.isOn === true && server !== undefined && !server.destroyed;
}
