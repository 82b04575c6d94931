import type { Warned } from '../../../../src/api/data/volume.ts';
import { countDifferences, describeCounts } from '../../../../src/data/databases/data-counts.ts';
import { DUMP_MS } from '../../data/databases/databases.ts';
import { ApiError, CliError } from '../../line/cli-error.ts';
import type { UpdateProgress } from '../../print/screen.ts';
import { COPY_MS, volumesPath } from '../../data/volumes.ts';
import { ownDatabases, type Database } from './addon-steps.ts';
import { stopDynos } from './formation.ts';
import type { ImportState } from './import-state.ts';
import { warn, type Move, type Step } from './move.ts';
import type { SourceApp, SourceVolume } from './source.ts';
import { spool } from './spool.ts';
import { formatSize } from '../../../../src/lib/text/format-size.ts';

/** A copy is `fresh` until its run has finished, so that an interrupted run does not repeat it. */
const FRESH = 'fresh';
/** A copy is `partial` while it loads. */
const PARTIAL = 'partial';
const DIFFERENCES_SHOWN = 10;

/** Copies while the source runs. Before a cutover, this rehearses each copy that was never made. */
export function previewCopies(move: Move): readonly Step[] {
  const { options, state } = move;
  if (!options.withData || state.stage !== 'preview') return [];
  const isDue = (key: string): boolean =>
    options.isCutover
      ? (state.progress.marks[key] ?? PARTIAL) === PARTIAL
      : state.progress.marks[key] !== FRESH;
  return copies(move, false).filter(({ marks = {} }) => Object.keys(marks).some(isDue));
}

export function copies(move: Move, isFinal: boolean): readonly Step[] {
  const step = (key: string, what: string, run: Step['run']): Step => ({
    title: `Copy ${what}, replacing the data here`,
    marks: { [`data:${key}`]: isFinal ? 'old' : FRESH },
    isSlow: true,
    run,
  });
  return [
    ...ownDatabases(move.app).map((addon) =>
      step(addon.id, addon.name, (update) => copyDatabase(move, addon, isFinal, update)),
    ),
    ...move.app.volumes
      .filter(({ stopsApp }) => isFinal || stopsApp !== true)
      .map((volume) =>
        step(volume.name, `volume ${volume.name}`, (update) => copyVolume(move, volume, update)),
      ),
  ];
}

export function dataNames(app: SourceApp): Readonly<Record<string, string>> {
  return Object.fromEntries([
    ...ownDatabases(app).map(({ id, name }) => [`data:${id}`, name]),
    ...app.volumes.map(({ name }) => [`data:${name}`, `volume ${name}`]),
  ]);
}

/** One sentence for each database or volume that lacks a complete copy. */
export function missingCopies({ progress: { data = {}, marks } }: ImportState): readonly string[] {
  return Object.entries(data).flatMap(([key, name]) => {
    if (marks[key] === undefined) return [`The data of ${name} was never copied`];
    return marks[key] === PARTIAL ? [`The last copy of ${name} was interrupted, and may be incomplete`] : [];
  });
}

export function ageCopies({ state }: Move): void {
  for (const [key, mark] of Object.entries(state.progress.marks))
    if (mark === FRESH) state.mark({ [key]: 'old' });
}

async function copyDatabase(
  move: Move,
  { id, name, data }: Database,
  isFinal: boolean,
  update: UpdateProgress,
): Promise<string> {
  const { api } = move.context;
  const path = `/kith/addons/${move.state.addons[id]}` as const;
  await using dump = await spool(data.open, update);
  await prepareOverwrite(move, id);
  const answer = await api.upload(`${path}/data`, dump, DUMP_MS).catch((cause: unknown) => {
    if (!(cause instanceof ApiError) || cause.id !== 'precondition_failed') throw cause;
    const [here, app] = [move.state.addons[id], move.state.name];
    // The next run creates a destroyed add-on again.
    const empty =
      data.kind === 'postgresql'
        ? `kith pg:psql ${here} -c 'DROP OWNED BY CURRENT_USER CASCADE' -a ${app}`
        : `kith addons:destroy ${here} -a ${app}`;
    throw new CliError(cause.message, {
      hint: `To go on without that data, run \`${empty}\` and try again`,
      cause,
    });
  });
  const { warnings = [] }: Warned = JSON.parse(answer);
  for (const warning of warnings) warn(move, `${name}: ${warning}`);
  update('counting');
  // Counting the source last reveals writes that the dump missed.
  const here = await api.get(`${path}/counts`, { timeoutMs: DUMP_MS });
  const source = await data.count();
  move.counts[name] = { source, here };
  const differences = countDifferences(source, here);
  if (differences.length === 0) return `counts match (${describeCounts(here)})`;
  const found = `The copy of ${name} differs. ${differences.slice(0, DIFFERENCES_SHOWN).join('; ')}`;
  if (isFinal)
    throw new CliError(found, { hint: 'Stop schedulers and other clients that write to it, then try again' });
  warn(move, `${found}. This is expected while the source takes writes`);
  return describeCounts(here);
}

async function copyVolume(move: Move, { name, open }: SourceVolume, update: UpdateProgress): Promise<string> {
  await using archive = await spool(open, update);
  await prepareOverwrite(move, name);
  // The app has the source's vars, so a database server's files suit it.
  await move.context.api.upload(`${volumesPath(move.state.name, name)}/restore?files=true`, archive, COPY_MS);
  return formatSize(archive.bytes);
}

async function prepareOverwrite({ context, state }: Move, key: string): Promise<void> {
  state.mark({ [`data:${key}`]: PARTIAL });
  await stopDynos(context, state);
}
