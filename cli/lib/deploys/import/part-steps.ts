import { showPrivilege } from '../../../../src/api/dynos/privilege-settings.ts';
import { FEATURES } from '../../../../src/api/feature.ts';
import { appPath, kithPath, withAppNames } from '../../../../src/deploys/setups/api-calls.ts';
import { removeJob } from '../../../../src/deploys/setups/dyno-parts.ts';
import { partsOf } from '../../../../src/deploys/setups/parts.ts';
import type { Part, Stage, Target } from '../../../../src/deploys/setups/setup-types.ts';
import { orAbsent } from '../../api/or-absent.ts';
import { unchecked } from '../../api/unchecked.ts';
import { targetOf } from '../setups/target.ts';
import { ifChanged } from './app-steps.ts';
import type { Move, Step } from './move.ts';

/** By the kind of part: takes away what an earlier run set up, and the source no longer has. */
const REMOVERS: Readonly<Record<string, (move: Move, name: string) => Promise<unknown>>> = {
  domain: ({ context, state }, name) =>
    context.api.delete(`${appPath(state.name)}/domains/${encodeURIComponent(name)}`),
  feature: ({ context, state }, name) =>
    context.api.patch(`${appPath(state.name)}/features/${name}`, { enabled: false }),
  'scheduled job': ({ context, state }, name) => removeJob({ api: context.api, app: state.name }, name),
  async privilege({ context: { api }, state }, name) {
    const [type = '', text] = name.split(/ (.*)/s);
    const path = `${kithPath(state.name)}/containers/${type}` as const;
    const { privileges = [] } = await api.get(path);
    const shown = (await withAppNames(api, privileges)).map((each) => showPrivilege(each).join('='));
    return api.patch(path, { privileges: privileges.filter((_, at) => shown[at] !== text) });
  },
};

/** Steps for the parts of the set-up that were added, changed or removed at the source. */
export function partSteps(move: Move, stage: Stage): readonly Step[] {
  const { domains, features, jobs, setup } = move.app;
  const kith = {
    ...setup?.kith,
    domains: [...domains],
    features: FEATURES.map(({ name }) => name).filter((name) => features.includes(name)),
    jobs: unchecked(jobs),
  };
  const formation = Object.fromEntries(
    (setup?.singletons ?? []).map((type) => [type, { quantity: 0, size: null, singleton: true as const }]),
  );
  // The import scales by itself, because a preview runs only web dynos.
  const parts = partsOf({ kith, formation }, setup?.secrets).filter(
    ({ key }) => !key.startsWith('formation:'),
  );
  return [
    ...(stage === 'before' ? removals(move, parts) : []),
    ...parts.filter((part) => (part.stage ?? 'before') === stage).flatMap((part) => stepOf(move, part)),
  ];
}

/** Sets a part unless an earlier run did, so a change that a user has made here stays. */
export function stepOf(
  move: Move,
  { key, title, value, isVital = false, set }: Part,
  more: () => Promise<Partial<Target>> = async () => ({}),
): readonly Step[] {
  return ifChanged(move, key, value, {
    title: `Set up ${title}`,
    isOptional: !isVital && !/^(?:domain|scheduled job|singleton):/.test(key),
    run: async () => void (await set({ ...targetOf(move.context, move.state.name), ...(await more()) })),
  });
}

function removals(move: Move, parts: readonly Part[]): readonly Step[] {
  return Object.keys(move.state.progress.marks).flatMap((key) => {
    const [kind = '', name = ''] = key.split(/:(.*)/s);
    const remove = REMOVERS[kind];
    if (remove === undefined || parts.some((part) => part.key === key)) return [];
    return {
      title: `Remove ${kind} ${name}`,
      marks: { [key]: null },
      run: () => orAbsent(remove(move, name)),
    };
  });
}
