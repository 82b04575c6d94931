import type { App } from '../apps/app-types.ts';
import { mustApp } from '../apps/decide-app.ts';
import type { CommandContext, CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { rollback } from '../releases/decide-release.ts';
import {
  errorsOfTrial,
  isOnTrial,
  isRestoring,
  isUndecided,
  releaseOfTrial,
  isUpdateHeld,
} from './image-trial.ts';
import type { ImageTrial } from './image-types.ts';
import { registryKey } from './registries.ts';

export function setRegistry(
  fold: Fold,
  { host, owner, access }: CommandOf<'image.registry'>,
): readonly OpDraft[] {
  const parents = headsOf(fold.state.registries.get(registryKey({ host, owner })));
  return [{ parents, body: { kind: 'image.registry', host, owner, access } }];
}

export function setUpdates(fold: Fold, { app: id, updates }: CommandOf<'image.updates'>): readonly OpDraft[] {
  const { state, app } = mustApp(fold, id);
  const fields = ['image', 'isAutomatic', 'backsUp', 'savesPoint', 'user'] as const;
  if (fields.every((field) => updates?.[field] === app.imageUpdates?.[field])) return [];
  return [{ parents: headsOf(state.imageUpdates), body: { kind: 'image.updates', app: id, updates } }];
}

export function setTrial(
  fold: Fold,
  { app: id, trial }: CommandOf<'image.trial'>,
  by: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, id);
  if (!mayBecome(app, trial)) return [];
  const goesBack = trial.state === 'undone' && releaseOfTrial(app) !== null;
  return [
    ...(goesBack ? rollback(fold, { type: 'release.rollback', app: id, to: trial.from }, by) : []),
    { parents: headsOf(state.imageTrial), body: { kind: 'image.trial', app: id, trial } },
  ];
}

function mayBecome(app: App, { state, from, request, notes, hasServed }: ImageTrial): boolean {
  if (state === 'watching') return app.current === from && !isRestoring(app);
  if (app.imageTrial?.request !== request) return false;
  if (isUpdateHeld(app)) return state === 'undone';
  if (state === 'kept' && notes.length === 0) return isUndecided(app);
  return isRestoring(app) || (hasServed ? errorsOfTrial(app) !== null : isOnTrial(app));
}
