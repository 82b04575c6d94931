import type { AppId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import type { Duty } from '../duty.ts';
import { FORMAT_WITH_PULLS } from '../format.ts';
import type { View } from '../view.ts';
import { fromValues } from '../../collections/from-values.ts';

const dutiesOfApps = fromValues(({ id, destroyed, imageUpdates }: App): readonly Duty[] =>
  destroyed || imageUpdates?.isAutomatic !== true
    ? []
    : [{ kind: 'image', key: `image/${id}/${imageUpdates.op}`, format: FORMAT_WITH_PULLS }],
);

/** One duty per app with automatic updates. Changing the settings creates a new duty. */
export function imageDuties(view: View): readonly Duty[] {
  return dutiesOfApps(view.apps);
}

export function appOfImageDuty(view: View, { key }: Duty): App | undefined {
  return view.apps.get(key.split('/')[1] as AppId);
}
