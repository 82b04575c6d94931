import { isCutOver } from '../../../../src/ledger/imports/decide-import.ts';
import type { Context } from '../../line/context.ts';
import { addonSteps, attachSteps, forgetDestroyed } from './addon-steps.ts';
import { configSteps, createSteps, historySteps, requestSteps } from './app-steps.ts';
import { codeSteps, migrationWarnings } from './code-steps.ts';
import { copies, dataNames, previewCopies } from './data-steps.ts';
import { describeFormation, scale, sizeHere, untilUp } from './formation.ts';
import { ImportState } from './import-state.ts';
import { fingerprint, type ImportOptions, type Move, type Step } from './move.ts';
import { partSteps } from './part-steps.ts';
import { settingSteps } from './setting-steps.ts';
import type { Source, SourceApp } from './source.ts';
import { shareSteps, volumeSteps } from './volume-steps.ts';
import { certificateWarnings, warningsOf } from './warnings.ts';
import { chooseStack, stackSteps } from './stack/choose-stack.ts';
import { stackWarnings } from './stack/stack-warnings.ts';
import { closeSteps } from './access-limits.ts';

/** Apps that share a database all finish `storage` before any begins `rest`. */
export type Plan = { readonly move: Move; readonly storage: readonly Step[]; readonly rest: readonly Step[] };

/** Compares an app with the record of earlier runs. Changes nothing. */
export async function planImport(
  context: Context,
  source: Source,
  read: SourceApp,
  options: ImportOptions,
): Promise<Plan> {
  const { api } = context;
  const record = (await api.get('/kith/imports')).find((each) => each.source.id === read.id);
  const state =
    record === undefined
      ? new ImportState(api, options.run, options.as ?? read.name, {
          id: read.id,
          name: read.name,
          platform: source.label,
        })
      : await ImportState.load(api, record, options.run);
  // Once a cutover has scaled the source to zero, only the record knows what ran there.
  if (state.stage === 'preview') await noteActivity(context, state, read);
  else if (state.stage === 'frozen' && isServing(read))
    await noteActivity(context, state, {
      ...read,
      hasPausedJobs: state.progress.activity.hasPausedJobs === true,
    });
  const move: Move = {
    context,
    options,
    app: { ...read, ...state.progress.activity },
    state,
    stack: await chooseStack({ context, app: read, state, options }),
    warnings: [],
    counts: {},
  };
  if (isCutOver(state.stage) || options.isAbort) return { move, storage: [], rest: [] };
  state.progress.data = dataNames(read);
  await forgetDestroyed(move);
  move.warnings.push(
    ...warningsOf(move),
    ...(await stackWarnings(move)),
    ...(await certificateWarnings(move)),
    ...(await migrationWarnings(move)),
  );
  return { move, ...stepsOf(move) };
}

/** A cutover pauses jobs first, so only they may still show its traces. */
function isServing({ isInMaintenance, formation }: SourceApp): boolean {
  return !isInMaintenance && formation.some(({ quantity }) => quantity > 0);
}

async function noteActivity({ api }: Context, { progress }: ImportState, app: SourceApp): Promise<void> {
  const { formation, isInMaintenance, hasPausedJobs = false } = app;
  const peers = await api.get('/kith/peers');
  const hostMiB = Math.max(0, ...peers.map(({ memory_mib }) => memory_mib ?? 0)) || Infinity;
  progress.activity = { formation, isInMaintenance, hasPausedJobs };
  progress.formation = formation.map((each) => ({
    ...each,
    size: each.size === null ? null : sizeHere(each.size, hostMiB),
  }));
}

/** The data comes before the code, because a release command needs it. */
function stepsOf(move: Move): Omit<Plan, 'move'> {
  const data = previewCopies(move);
  const code = codeSteps(move);
  return {
    storage: [...createSteps(move), ...closeSteps(move), ...addonSteps(move), ...volumeSteps(move), ...data],
    rest: [
      ...[attachSteps, shareSteps, configSteps].flatMap((steps) => steps(move)),
      ...partSteps(move, 'before'),
      ...[settingSteps, historySteps].flatMap((steps) => steps(move)),
      ...requestSteps(move),
      ...stackSteps(move),
      ...code,
      ...partSteps(move, 'after'),
      ...previewSteps(move, data.length + code.length > 0),
    ],
  };
}

/** Workers and clocks stay at zero: with a copy of the queue, they would do the source's work a second time. */
function previewSteps({ context, state, options }: Move, isForced: boolean): readonly Step[] {
  const formation = state.progress.formation.map((each) =>
    each.type === 'web' && !options.isStopped ? each : { ...each, quantity: 0 },
  );
  const mark = fingerprint(formation);
  const isDue = isForced || state.progress.marks['formation'] !== mark;
  if (!isDue || formation.length === 0 || state.stage !== 'preview') return [];
  return [
    {
      title: `Run ${describeFormation(formation)} until the cutover`,
      marks: { formation: mark },
      run: () => scale(context, state, formation).then(() => untilUp(context, state)),
    },
  ];
}

export function titlesOf({ move, storage, rest }: Plan): readonly string[] {
  const { options, state } = move;
  if (options.isAbort)
    return state.stage === 'frozen' ? [`At ${state.source.platform}: restart the app`] : [];
  const titles = [...storage, ...rest].map(({ title }) => title);
  if (!options.isCutover || state.stage === 'done') return titles;
  const start = `Start scheduled jobs and dynos ${describeFormation(state.progress.formation)}`;
  if (state.stage === 'copied') return [start];
  const freeze = `At ${state.source.platform}: stop the app and all its dynos`;
  return [...titles, freeze, ...copies(move, true).map(({ title }) => title), start];
}
