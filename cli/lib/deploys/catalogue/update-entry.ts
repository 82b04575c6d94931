import { applyChanges } from '../compose/apply/apply.ts';
import type { UpOptions } from '../compose/apply/change.ts';
import { stepsOf } from '../compose/apply/compare.ts';
import { mustFindProjectApps } from '../compose/apply/project-apps.ts';
import { keepRun } from '../compose/kept/keep-run.ts';
import type { Context } from '../../line/context.ts';
import { guardUpdate, type UpdateOutcome } from '../updates/guard-update.ts';
import type { CatalogueEntry } from './entries.ts';
import { compareEntry, type Compared, type EntryChoices } from './installation.ts';

type Options = EntryChoices &
  Pick<UpOptions, 'pullsHeld'> & { readonly project: string; readonly backsUp: boolean };

/** Brings an installation to the newest images and the current entry, after a backup. */
export async function updateEntry(
  context: Context,
  entry: CatalogueEntry,
  options: Options,
): Promise<{ readonly compared: Compared; readonly result: UpdateOutcome }> {
  const { project, backsUp } = options;
  const apps = (await mustFindProjectApps(context.api, project)).map(({ app }) => app);
  const compared = await compareEntry(context, entry, { ...options, pulls: true });
  const { changes } = compared;
  const app = apps.includes(compared.app) ? compared.app : (apps[0] ?? project);
  const result = await guardUpdate(context, { app, backsUp }, async ({ backUp, isRepeat }) => {
    const hasChanges = changes.flatMap(stepsOf).length > 0;
    if (hasChanges) await backUp();
    // A run that watches nothing must not record a failed revision as succeeded.
    else if (!isRepeat && (compared.kept?.latest?.status ?? 'succeeded') !== 'succeeded') return;
    await keepRun(context, compared, async () => {
      if (hasChanges || isRepeat) await applyChanges(context, changes);
    });
  });
  return { compared, result };
}
