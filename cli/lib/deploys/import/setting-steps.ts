import type { LogDrainResource } from '../../../../src/api/monitoring/log-drain.ts';
import { changesOf, fingerprint, type Move, type Step } from './move.ts';
import { orAbsent } from '../../api/or-absent.ts';
import { unchecked } from '../../api/unchecked.ts';

/** Things of one kind, by name. */
type Collection<T> = {
  readonly kind: string;
  readonly wanted: readonly (readonly [string, T])[];
  readonly isOptional?: boolean;
  readonly shown?: (name: string) => string;
  readonly set: (name: string, value: T) => Promise<unknown>;
  readonly remove: (name: string) => Promise<unknown>;
};

/** Steps for the settings that no set-up holds, if they were added, changed or removed at the source. */
export function settingSteps(move: Move): readonly Step[] {
  return [drains, collaborators, pipeline].flatMap((steps) => steps(move));
}

function stepsOf<T>({ state }: Move, collection: Collection<T>): readonly Step[] {
  const { kind, wanted, isOptional = false, shown = String } = collection;
  const { set, removed } = changesOf(state.progress.marks, kind, new Map(wanted));
  return [
    ...removed.map((name) => ({
      title: `Remove ${kind} ${shown(name)}`,
      marks: { [`${kind}:${name}`]: null },
      isOptional,
      run: () => orAbsent(collection.remove(name)),
    })),
    ...set.map(([name, value]) => ({
      title: `Set up ${kind} ${shown(name)}`,
      marks: { [`${kind}:${name}`]: fingerprint(value) },
      isOptional,
      run: () => collection.set(name, value),
    })),
  ];
}

function drains(move: Move): readonly Step[] {
  const { api } = move.context;
  const path = `${move.state.path}/log-drains` as const;
  const find = async (url: string): Promise<LogDrainResource | undefined> =>
    (await api.get(path)).find((drain) => drain.url === url);
  return stepsOf(move, {
    kind: 'log drain',
    wanted: move.app.drains.map((url) => [url, true]),
    isOptional: true,
    // The rest of the URL may be a secret.
    shown: (url) => URL.parse(url)?.host ?? '',
    set: async (url) => (await find(url)) ?? api.post(path, { url }),
    remove: (url) => find(url).then((drain) => drain && api.delete(under(path, drain.id))),
  });
}

function collaborators(move: Move): readonly Step[] {
  const { api } = move.context;
  const path = `${move.state.path}/collaborators` as const;
  return stepsOf(move, {
    kind: 'collaborator',
    wanted: move.app.collaborators.map(({ user, permissions }) => [user.toLowerCase(), permissions]),
    isOptional: true,
    async set(user, permissions) {
      const at = (await api.get(path)).findIndex((each) => each.user.email === user);
      if (at < 0) await api.post(path, { user, permissions: unchecked(permissions) });
      // The first is the owner.
      if (at > 0 && permissions !== null)
        await api.patch(under(path, user), { permissions: unchecked(permissions) });
    },
    remove: (user) => api.delete(under(path, user)),
  });
}

function pipeline(move: Move): readonly Step[] {
  const {
    context: { api },
    app,
    state,
  } = move;
  const leave = async (): Promise<void> => {
    const coupling = await orAbsent(api.get(`${state.path}/pipeline-couplings`));
    if (coupling !== null) await api.delete(`/pipeline-couplings/${coupling.id}`);
  };
  return stepsOf(move, {
    kind: 'pipeline',
    wanted: app.pipeline === null ? [] : [[app.pipeline.name, app.pipeline.stage]],
    isOptional: true,
    async set(name, stage) {
      const { id } =
        (await orAbsent(api.get(under('/pipelines', name)))) ?? (await api.post('/pipelines', { name }));
      await leave();
      await api.post('/pipeline-couplings', { app: state.name, pipeline: id, stage: unchecked(stage) });
    },
    remove: leave,
  });
}

function under<Path extends string>(path: Path, name: string): `${Path}/${string}` {
  return `${path}/${encodeURIComponent(name)}`;
}
