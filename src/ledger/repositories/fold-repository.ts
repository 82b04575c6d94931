import type { RepositoryId } from '../../ids.ts';
import { assertNever } from '../../step.ts';
import type { FoldOp } from '../fold-op.ts';
import { writtenBy, type Register } from '../register.ts';
import type {
  Ask,
  Repository,
  RepositoryBody,
  RepositoryReport,
  RepositorySettings,
} from './repository-types.ts';

type Of<T> = T & { readonly repository: RepositoryId };

/** The state of an app's connected repository. Requests and reports for earlier connections are ignored. */
export type RepositoryState = {
  readonly settings: Register<RepositorySettings | null>;
  readonly asked: Register<Of<Ask>>;
  readonly report: Register<Of<RepositoryReport>>;
  /** The connections that an agent before format 11 has followed. It deployed marked commits too. */
  readonly older?: readonly RepositoryId[];
  /** The connections that skipped a commit before that was a setting. */
  readonly skipping?: readonly RepositoryId[];
};

export const NO_REPOSITORY: RepositoryState = { settings: [], asked: [], report: [] };

const NO_REPORT: RepositoryReport = { deploy: null, trouble: null, answered: null, hostKeys: null };

export function applyRepository(state: RepositoryState, op: FoldOp, body: RepositoryBody): RepositoryState {
  switch (body.kind) {
    case 'repository.set':
      return { ...state, settings: writtenBy(op, state.settings, body.settings) };
    case 'repository.ask': {
      const { repository, by, commit } = body;
      const value = { repository, op: op.id, by, commit };
      return { ...state, asked: writtenBy(op, state.asked, value) };
    }
    case 'repository.report': {
      const { repository, deploy, trouble, answered, hostKeys, statusTrouble = null, skipped = null } = body;
      const value = { repository, deploy, trouble, answered, hostKeys, statusTrouble, skipped };
      return {
        ...state,
        report: writtenBy(op, state.report, value),
        // Since format 11, every report has this field.
        ...(body.skipped === undefined && { older: including(state.older, repository) }),
        ...(skipped !== null &&
          skipped.knowsSetting !== true && { skipping: including(state.skipping, repository) }),
      };
    }
    default:
      return assertNever(body);
  }
}

/** Sorted, so that the order of ops does not matter. */
function including(ids: readonly RepositoryId[] | undefined, id: RepositoryId): readonly RepositoryId[] {
  return [...new Set(ids).add(id)].sort();
}

export function toRepository({
  settings,
  asked,
  report,
  older = [],
  skipping = [],
}: RepositoryState): Repository | null {
  const [latest] = settings;
  if (latest === undefined || latest.value === null) return null;
  const { repository } = latest.value;
  const ask = asked.find(({ value }) => value.repository === repository);
  const said = report.find(({ value }) => value.repository === repository);
  return {
    // Without the setting, a connection keeps the behaviour that its owner has seen.
    obeysSkipMarks: !older.includes(repository) || skipping.includes(repository),
    createdAt: latest.hlc.ms,
    ...latest.value,
    ...NO_REPORT,
    ...said?.value,
    asked: ask === undefined ? null : { op: ask.value.op, by: ask.value.by, commit: ask.value.commit },
    updatedAt: Math.max(latest.hlc.ms, said?.hlc.ms ?? 0),
  };
}
