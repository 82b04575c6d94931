import type { AppId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import type { Duty } from '../duty.ts';
import type { View } from '../view.ts';
import { fromValues } from '../../lib/collections/from-values.ts';
import { errorsOfTrial, isOnTrial, isRestoring, isUpdateHeld } from './image-trial.ts';

const dutiesOfApps = fromValues((app: App): readonly Duty[] => {
  const { id, destroyed, imageUpdates, imageTrial } = app;
  const duties: Duty[] = [];
  if (!destroyed && imageUpdates?.isAutomatic === true)
    duties.push({ kind: 'image', key: `image/${id}/${imageUpdates.op}` });
  if (isUpdateHeld(app) || errorsOfTrial(app) !== null || isOnTrial(app) || isRestoring(app))
    duties.push({ kind: 'trial', key: `trial/${id}/${imageTrial?.request}` });
  return duties;
});

/** One duty per app with automatic updates, and one per update that may go back. New settings create a new duty. */
export function imageDuties(view: View): readonly Duty[] {
  return dutiesOfApps(view.apps);
}

export function appOfImageDuty(view: View, { key }: Duty): App | undefined {
  return view.apps.get(key.split('/')[1] as AppId);
}
