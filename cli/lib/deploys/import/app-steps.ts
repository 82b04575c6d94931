import { IMPORTED_RELEASES_MAX, RELEASES_PER_OP } from '../../../../src/ledger/imports/import-types.ts';
import { isOwnStack } from '../../../../src/stacks.ts';
import { aliasUrl } from '../../data/databases/url-alias.ts';
import { mapConfig, type WantedVar } from './map-config.ts';
import { changesOf, fingerprint, type Move, type Step } from './move.ts';
import type { SourceSetting } from './source.ts';
import { firstStack, isChosenHere } from './stack/choose-stack.ts';

/** The step, unless an earlier run did it with the same value. */
export function ifChanged({ state }: Move, key: string, value: unknown, step: Step): readonly Step[] {
  const mark = fingerprint(value);
  return state.progress.marks[key] === mark ? [] : [{ ...step, marks: { ...step.marks, [key]: mark } }];
}

export function createSteps(move: Move): readonly Step[] {
  const {
    context: { api },
    state,
  } = move;
  const create: Step = {
    title: 'Create the app',
    ...(move.options.stack && { marks: { stack: move.options.stack.name } }),
    isSlow: true,
    run: () => api.post('/apps', { name: state.name, stack: firstStack(move) }),
  };
  return [
    ...(state.isNew ? [create] : []),
    ...ifChanged(move, 'pause', true, {
      title: 'Pause scheduled jobs until the cutover',
      run: () => api.put(`/kith${state.path}/job-pause`, { paused: true }),
    }),
  ];
}

/** All config vars change in one release. */
export function configSteps({ context: { api }, app, state }: Move): readonly Step[] {
  const { set, removed } = changesOf(state.progress.marks, 'config', mapConfig(app).vars);
  const changes = [...set, ...removed.map((key) => [key, null] as const)];
  if (changes.length === 0) return [];
  const path = `${state.path}/config-vars` as const;
  return [
    {
      title: `Set config vars ${changes.map(([key, value]) => (value === null ? `${key} (removed)` : key)).join(', ')}`,
      marks: Object.fromEntries(
        changes.map(([key, value]) => [`config:${key}`, value === null ? null : fingerprint(value)]),
      ),
      async run() {
        const here = await api.get(path);
        // An add-on may have taken over a var that an earlier run set.
        const attachments = await api.get(`${state.path}/addon-attachments`);
        const own = changes.filter(
          ([key, value]) => value !== null || !attachments.some((each) => each.config_vars.includes(key)),
        );
        await api.patch(path, Object.fromEntries(own.map(([key, value]) => [key, resolveVar(value, here)])));
      },
    },
  ];
}

function resolveVar(value: WantedVar | null, here: Readonly<Record<string, string>>): string | null {
  if (value === null || typeof value === 'string') return value;
  const url = here[value.sameAs];
  return url === undefined ? null : aliasUrl(value, url);
}

/** The stack, the buildpacks and the source's other settings. */
export function requestSteps(move: Move): readonly Step[] {
  return [...buildSettings(move), ...move.app.settings].flatMap(
    ({ title, method, path, body, isOptional = false }) =>
      ifChanged(move, `setting:${title}`, body, {
        title: `Set the ${title}`,
        isOptional,
        run: () => move.context.api.replay(method, path.replace(':app', move.state.name), body),
      }),
  );
}

function buildSettings(move: Move): readonly SourceSetting[] {
  const { stack, buildpacks } = move.app;
  const { progress } = move.state;
  const settings: SourceSetting[] = [];
  if (stack !== null && !isChosenHere(move) && (isOwnStack(stack) || 'setting:stack' in progress.marks))
    settings.push({ title: 'stack', method: 'patch', path: '/apps/:app', body: { build_stack: stack } });
  if (buildpacks.length > 0 || 'setting:buildpacks' in progress.marks) {
    const body = { updates: buildpacks.map((buildpack) => ({ buildpack })) };
    settings.push({ title: 'buildpacks', method: 'put', path: '/apps/:app/buildpack-installations', body });
  }
  return settings;
}

export function historySteps(move: Move): readonly Step[] {
  const releases = move.app.releases
    .slice(-IMPORTED_RELEASES_MAX / 2)
    .map((release) => ({ ...release, description: release.description.slice(0, 300).toWellFormed() }));
  const last = releases.at(-1);
  if (last === undefined) return [];
  return ifChanged(move, 'history', last.version, {
    title: `Note the release history up to v${last.version}`,
    async run() {
      for (let at = 0; at < releases.length; at += RELEASES_PER_OP)
        await move.context.api.post(`/kith${move.state.path}/import/releases`, {
          releases: releases.slice(at, at + RELEASES_PER_OP),
        });
    },
  });
}
