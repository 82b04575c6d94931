import type { App } from '../apps/app-types.ts';
import type { Register } from '../register.ts';
import { outcomeOf } from '../outcomes/outcome-of.ts';
import type { Release } from '../releases/release-types.ts';
import type { ImageTrial } from './image-types.ts';
import { intendedRelease } from '../releases/current-release.ts';

/** A host that saw the image serve overrules a peer that concluded at the same time that it never came up. */
export function toImageTrial(register: Register<ImageTrial>): ImageTrial | null {
  const trials = register.map(({ value }) => value);
  const same = trials.filter(({ request }) => request === trials[0]?.request);
  return (
    same.find(({ state }) => state === 'undone') ??
    same.find(({ state, hasServed }) => state === 'restoring' && hasServed) ??
    same.find(({ state }) => state === 'kept') ??
    same[0] ??
    null
  );
}

/** The release of the latest automatic update, while it is current or held back, and has no successor. */
export function releaseOfTrial(app: App): Release | null {
  if (app.imageTrial === null) return null;
  const release = intendedRelease(app);
  return release?.request === app.imageTrial.request && app.heads.every((head) => head === release.id)
    ? release
    : null;
}

/** Whether the update has failed and the old image serves, but Kith has not discarded the update yet. */
export function isUpdateHeld(app: App): boolean {
  const isOpen = app.imageTrial?.state === 'watching' || app.imageTrial?.state === 'kept';
  return isOpen && !app.destroyed && app.heldBack !== undefined && releaseOfTrial(app) !== null;
}

export function isOnTrial(app: App): boolean {
  return !app.destroyed && app.imageTrial?.state === 'watching' && releaseOfTrial(app) !== null;
}

/** Why an update that has served has failed, until Kith has decided whether it goes back. */
export function errorsOfTrial(app: App): string | null {
  const isOpen = !app.destroyed && app.imageTrial?.state === 'kept' && app.imageTrial.notes.length === 0;
  const release = isOpen ? releaseOfTrial(app) : null;
  const outcome = release && outcomeOf(app, release);
  return outcome?.cause === 'errors' ? outcome.reason : null;
}

/** Unlike `isOnTrial`, this stays true after a later release, until the trial has an outcome. */
export function isUndecided(app: App): boolean {
  const { destroyed, imageTrial, current } = app;
  return !destroyed && imageTrial?.state === 'watching' && current !== imageTrial.from && !isUpdateHeld(app);
}

/** No dyno may run then: the new image would change restored files again, and the old one may not read the others. */
export function isRestoring({ destroyed, imageTrial }: App): boolean {
  return !destroyed && imageTrial?.state === 'restoring';
}
