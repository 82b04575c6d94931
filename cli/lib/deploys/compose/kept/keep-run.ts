import { isDeepStrictEqual } from 'node:util';
import type { ProjectSource } from '../../../../../src/api/projects/project.ts';
import { messageOf } from '../../../../../src/errors.ts';
import type { RevisionStatus } from '../../../../../src/ledger/projects/project-types.ts';
import { orAbsent } from '../../../api/or-absent.ts';
import type { Context } from '../../../line/context.ts';
import { stepsOf, type ServiceChanges } from '../apply/compare.ts';
import type { Plan } from '../plan/plan-types.ts';
import type { Kept } from './read-kept.ts';

export type KeptRun = {
  readonly plan: Plan;
  readonly changes: readonly ServiceChanges[];
  readonly source: ProjectSource;
  /** What the cluster had when the run began. */
  readonly kept: Kept | null;
  /** The revision that must still be the latest. */
  readonly base?: string | null | undefined;
};

/** Just below the API's limit for a request. */
const SOURCE_BYTES_MAX = 1_000_000;

/**
 * Keeps a run's files before `apply` changes anything, and then its outcome. A new project's files are kept once its
 * apps exist, because they decide who may read them.
 */
export async function keepRun<T>(
  context: Context,
  run: KeptRun,
  apply: (whenCreated: () => Promise<void>) => Promise<T>,
): Promise<T> {
  const warn = (error: unknown): null => {
    context.screen.warn(`Cannot record this run of "${run.plan.project}": ${messageOf(error)}`);
    return null;
  };
  // A run with local files works without a record. An edit exists nowhere else.
  let id = await (run.base === undefined ? begin(context, run).catch(warn) : begin(context, run));
  if (id !== null) context.world.remoteUser?.noteRevision?.(id);
  let status: RevisionStatus = 'failed';
  try {
    const result = await apply(async () => {
      id ??= await record(context, run, null, 'unfinished').catch(warn);
    });
    status = 'succeeded';
    return result;
  } finally {
    await record(context, run, id, status).catch(warn);
  }
}

async function begin(context: Context, run: KeptRun): Promise<string | null> {
  const { kept, source, changes, base } = run;
  if (kept === null) return null;
  const { latest } = kept;
  const now = await context.api.get(`/kith/projects/${kept.project.id}`);
  const isSame =
    latest !== null &&
    (base ?? latest.id) === latest.id &&
    now.revisions[0]?.id === latest.id &&
    // A new revision settles two that a split has left with the same number.
    now.revisions[1]?.number !== latest.number &&
    isDeepStrictEqual(latest.source, source);
  if (isSame && changes.flatMap(stepsOf).length === 0) return latest.id;
  return record(context, run, isSame ? latest.id : null, 'unfinished');
}

/** Adds a revision unless `id` names one. Returns null if the project has no app. */
async function record(
  { api, screen, world }: Context,
  { plan, source, base }: KeptRun,
  id: string | null,
  status: RevisionStatus,
): Promise<string | null> {
  const path = `/kith/projects/${plan.project}/revisions` as const;
  if (id !== null) return (await api.patch(`${path}/${id}`, { status })).id;
  const via = world.remoteUser === undefined ? 'cli' : 'dashboard';
  const fits = Buffer.byteLength(JSON.stringify(source)) <= SOURCE_BYTES_MAX;
  const added = await orAbsent(api.post(path, { source: fits ? source : null, base, via, status }));
  if (added?.has_source === false)
    screen.warn(
      "The project's files are too large to keep, so the dashboard cannot edit them. Mount folders instead of large files",
    );
  return added?.id ?? null;
}
