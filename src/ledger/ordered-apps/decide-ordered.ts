import { mustApp } from '../apps/decide-app.ts';
import { formationAfterDeploy } from '../apps/decide-formation.ts';
import type { CommandContext } from '../command.ts';
import { draftRef } from '../draft-ref.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { mustAcceptConfig } from '../releases/decide-release.ts';
import { releaseDraft } from '../releases/release-draft.ts';
import { releaseCommandOf } from '../releases/release-status.ts';
import type { OrderedCommand } from './ordered-types.ts';

/** One release has both the slug and the config vars, so that old code never starts with new vars. */
export function recordOrdered(
  fold: Fold,
  { app: id, record, release }: OrderedCommand,
  { user }: CommandContext,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, id);
  if (record.revision !== (app.ordered?.revision ?? 0) + 1) return [];
  const parents = headsOf(state.ordered);
  const body = { kind: 'app.ordered', app: id, record } as const;
  if (release === undefined) return [{ parents, body }];
  const { request, ...what } = release;
  mustAcceptConfig(fold, app, what.config);
  // Old migrations often reject a newer schema, which would leave the site on the broken release.
  const skips = what.cause === 'rollback' ? ({ skipsCommand: true } as const) : {};
  const startsNow = what.cause === 'rollback' || releaseCommandOf(what.slug) === null;
  return [
    releaseDraft(state, { user, request }, { ...what, ...skips }),
    { parents: [...parents, draftRef(0)], body },
    // Stops the types that the slug lacks. The order, not app.json, gives a new app its formation.
    ...(startsNow && app.formation.size > 0 ? formationAfterDeploy({ state, app }, what.slug, user) : []),
  ];
}
