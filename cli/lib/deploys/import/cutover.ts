import { messageOf } from '../../../../src/errors.ts';
import { isCutOver } from '../../../../src/ledger/imports/decide-import.ts';
import { ApiError, CliError } from '../../line/cli-error.ts';
import { onInterrupt } from '../../on-interrupt.ts';
import { copies } from './data-steps.ts';
import { declaredTypes, describeFormation, finishImport, stopDynos, untilUp } from './formation.ts';
import type { Activity } from './import-state.ts';
import { fingerprint, runSteps, warn, type Move, type Step } from './move.ts';
import type { Source, SourceApp } from './source.ts';

export const AFTER_INTERRUPTION =
  'Run the import with --cutover to finish, or with --abort to restart the old app';

/** Moves apps that share databases. None starts here until all are stopped at the source and all data is copied. */
export async function cutOver(source: Source, moves: readonly Move[]): Promise<void> {
  const open = moves.filter(({ state }) => !isCutOver(state.stage));
  const hasFinalData = open.length < moves.length;
  for (const move of open) await mustRunHere(move);
  for (const move of open) await mustBeUnchanged(source, move);
  for (const move of moves) if (move.state.stage === 'copied') await mustNotHaveResumed(source, move);
  using _ = onInterrupt(() =>
    moves[0]?.context.screen.warn(`The old app may be stopped. ${AFTER_INTERRUPTION}`),
  );
  try {
    for (const { context, state } of open) await stopDynos(context, state);
    for (const move of open) {
      await move.state.save('frozen');
      await runSteps(move, [
        { title: `Stop the app at ${source.label}`, run: () => source.freeze(move.app) },
      ]);
    }
    for (const move of open) await runSteps(move, copies(move, true));
    for (const move of open) await mustBeFrozen(source, move);
  } catch (error) {
    // If a shared database is final already, writes at the source would be lost.
    if (!hasFinalData) for (const move of open) await recover(source, move);
    throw error;
  }
  try {
    for (const { state } of open) await state.save('copied');
    for (const move of moves) if (move.state.stage === 'copied') await runSteps(move, startSteps(move));
  } catch (error) {
    const [move] = moves;
    if (move !== undefined) warn(move, 'The old app is stopped. Repeat the command to start the new one');
    throw error;
  }
}

/** Undoes an interrupted cutover. */
export async function abortCutover(source: Source, move: Move): Promise<void> {
  if (move.state.stage !== 'frozen') return;
  await thaw(source, move);
  await move.state.save('preview');
}

/** The source stays up unless the app can run here. */
async function mustRunHere({ context, state }: Move): Promise<void> {
  const declared = await declaredTypes(context, state);
  const missing = state.progress.formation.find(
    ({ type, quantity }) => quantity > 0 && !declared.includes(type),
  );
  if (missing !== undefined) {
    throw new CliError(
      `Cannot cut over "${state.name}": no code here has the process type "${missing.type}"`,
      {
        hint: 'Deploy it, then run this command again',
      },
    );
  }
  await untilUp(context, state);
}

/** The prompt and the preview can take an hour, and nothing is imported after the cutover. */
async function mustBeUnchanged(source: Source, { app }: Move): Promise<void> {
  const essence = ({ config, code, addons, volumes }: SourceApp): string =>
    fingerprint([
      Object.entries(config).toSorted(([a], [b]) => (a < b ? -1 : 1)),
      (code.find(({ kind }) => kind !== 'source') ?? code[0])?.version,
      [...addons.map(({ id }) => id), ...volumes.map(({ name }) => name)].toSorted(),
    ]);
  if (essence(await source.readApp(app.name)) === essence(app)) return;
  throw new CliError(
    `Cannot cut over "${app.name}": its release or storage changed at ${source.label} meanwhile`,
    {
      hint: 'Run the command again to bring the changes over',
    },
  );
}

/** Equal counts do not show writes that came after them, or that changed rows and files. */
async function mustBeFrozen(source: Source, { app }: Move): Promise<void> {
  if ((await source.isFrozen?.(app)) !== false) return;
  throw new CliError(`Cannot cut over "${app.name}": it was started at ${source.label} during the copy`, {
    hint: 'Turn off autoscaling and schedulers there, then try again',
  });
}

async function mustNotHaveResumed(source: Source, { app, state }: Move): Promise<void> {
  if ((await source.isFrozen?.(app)) !== false) return;
  throw new CliError(`Cannot cut over "${app.name}": it was started at ${source.label} after the last copy`, {
    hint: `To bring its newer data, destroy "${state.name}" here and import it again. To keep the data here, stop the old app and run \`kith import:finish -a ${state.name}\``,
  });
}

/** Restarts the old app after a failure, unless another run now relies on its being stopped. */
async function recover(source: Source, move: Move): Promise<void> {
  const { app, state } = move;
  if (state.stage !== 'frozen' || (await state.isTakenOver())) return;
  try {
    await thaw(source, move);
  } catch (error) {
    return warn(
      move,
      `"${app.name}" may still be stopped at ${source.label}: ${messageOf(error)}. ${AFTER_INTERRUPTION}. It ran ${describeFormation(app.formation)}`,
    );
  }
  // If this cluster is down, the next run notices the restart.
  await state.save('preview').catch(() => {});
}

async function thaw(source: Source, move: Move): Promise<void> {
  const run = async (): Promise<string | void> => {
    try {
      await source.thaw(move.app);
    } catch (error) {
      // A token that may not start the app could not stop it either.
      const isRefused = error instanceof ApiError && error.status === 403;
      if (!isRefused || !isAlike(await source.readApp(move.app.name), move.app)) throw error;
      return 'it still runs';
    }
  };
  await runSteps(move, [{ title: `Restart the app at ${source.label}`, run }]);
}

function isAlike(a: Activity, b: Activity): boolean {
  const words = ({ formation, isInMaintenance, hasPausedJobs = false }: Activity): string =>
    [describeFormation(formation), isInMaintenance, hasPausedJobs].join();
  return words(a) === words(b);
}

function startSteps({ context, app, state }: Move): readonly Step[] {
  const certificates: Step = {
    title: 'Enable automatic certificates',
    isOptional: true,
    run: () => context.api.post(`${state.path}/acm`, {}),
  };
  return [
    ...(app.hasAutomaticCertificates && app.domains.length > 0 ? [certificates] : []),
    { title: 'Start scheduled jobs and dynos', run: () => finishImport(context, state) },
  ];
}
