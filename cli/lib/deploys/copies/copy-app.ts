/*
 * A copy is made by comparing and replaying set-ups (src/deploys/setups/), so a repeat does what is left. Its apps are
 * isolated from their first op (src/ledger/apps/isolation.ts), and have no dynos until they are marked as finished. After
 * that mark, no run touches their data.
 */
import { applyChanges } from '../../../../src/deploys/setups/apply-changes.ts';
import { planSetup } from '../../../../src/deploys/setups/plan-setup.ts';
import type { AppSetup, Secrets, Stage } from '../../../../src/deploys/setups/setup-types.ts';
import { CONSENT_KINDS } from '../../../../src/ledger/pipelines/setup-types.ts';
import { urlToOpen } from '../../../../src/lib/names/app-urls.ts';
import { INTERNAL_HOST } from '../../../../src/lib/names/internal-host.ts';
import { orAbsent } from '../../api/or-absent.ts';
import { volumesPath } from '../../data/volumes.ts';
import type { Context } from '../../line/context.ts';
import { waitUntilSteady } from '../compose/apply/wait.ts';
import { applyKept } from '../compose/kept/apply-kept.ts';
import { followRelease } from '../push/follow-release.ts';
import { targetOf } from '../setups/target.ts';
import { cautionsFor, reasonsToStayStopped } from './cautions.ts';
import { repointVars, withOwnAddress, type Replacements } from './copied-vars.ts';
import { attachCopies, readAddons } from './copy-addons.ts';
import { copyData } from './copy-data.ts';
import { asService, copyKeptFiles } from './copy-project.ts';
import { readOriginal, type Original, type Pair } from './read-original.ts';

export type CopyReport = {
  readonly apps: readonly { readonly name: string; readonly url: string | null; readonly up: number }[];
  /** Why the copy stays stopped. Empty if it has started. */
  readonly stopped: readonly string[];
  /** What differs from the original, and what to do next. */
  readonly notes: readonly string[];
};

/** Copies an app or a project, and waits until the copy is up. */
export async function copyApp(
  context: Context,
  from: string,
  to: string,
  withData: boolean,
): Promise<CopyReport> {
  const { api, screen } = context;
  const original = await readOriginal(context, from, to);
  const { project, pairs } = original;
  const wasFinished = pairs.some(({ isFinished }) => isFinished);
  if (!wasFinished) await fillCopy(context, original, to, withData);
  for (const { name } of pairs) await api.post(`/kith/apps/${name}/copy/finish`);
  const isDue = !wasFinished || (await neverStarted(context, pairs));
  const stopped = isDue ? await reasonsToStayStopped(api, pairs) : [];
  if (isDue && project !== null)
    await applyKept(context, to, { keepsImages: true, keepsEdits: true, staysStopped: stopped.length > 0 });
  else if (isDue && stopped.length === 0) for (const pair of pairs) await startServers(context, pair);
  for (const { name, ...pair } of wasFinished ? [] : pairs) {
    const config = await api.get(`/apps/${name}/config-vars`);
    for (const text of cautionsFor({ ...pair, name, config })) screen.warn(text);
  }
  for (const text of stopped) screen.warn(text);
  const notes = [
    ...(wasFinished
      ? [`${to} is already a copy of ${from}, so it keeps its data. For a fresh copy, destroy it first`]
      : pairs.flatMap(({ name, copied }) =>
          copied.left.length === 0 ? [] : `${name} has no ${copied.left.join(', ')}`,
        )),
    ...(stopped.length > 0
      ? [
          `${to} stays stopped. Afterwards, start it with \`kith ${project === null ? `ps:scale web=1 -a ${to}` : `compose:up -p ${to}`}\``,
        ]
      : await pauseNotes(context, pairs)),
  ];
  return { apps: await Promise.all(pairs.map((pair) => statusOf(context, pair))), stopped, notes };
}

async function fillCopy(
  context: Context,
  { project, pairs }: Original,
  to: string,
  withData: boolean,
): Promise<void> {
  const { api, screen } = context;
  const addons = await readAddons(api, pairs);
  const ports: (readonly [string, string])[] = [];
  for (const pair of pairs) {
    const { original, name, setup, copied, secrets } = pair;
    await screen.progress(`Creating ${screen.app(name)}`, () =>
      api.post(`/kith/apps/${original.id}/app-copies`, { name }),
    );
    await api.put(`/kith/apps/${name}/job-pause`, { paused: true });
    for (const [type, number] of Object.entries(setup.kith.internal_ports ?? {})) {
      const own = await api.post(`/kith/apps/${name}/ports`, { type });
      ports.push([`${INTERNAL_HOST}:${number}`, `${INTERNAL_HOST}:${own.number}`]);
    }
    // Shares and sidecars need the other apps.
    const { shares: _shares, containers: _containers, ...kith } = copied.kith;
    const wishes = addons.filter(({ owner }) => owner.pair === pair).map(({ wish }) => wish);
    await setUp(context, pair, 'before', { kith, addons: wishes, buildpacks: setup.buildpacks }, secrets);
  }
  const replacements = new Map([...ports, ...(await attachCopies(api, addons))]);
  for (const pair of pairs) {
    await setUp(context, pair, 'before', { kith: pair.copied.kith }, pair.secrets);
    await copyVars(context, pair, replacements, { project: project && to, withData });
  }
  // Copied data has had its migrations, and an outside database must not get any.
  const runsCommand = !withData && (await reasonsToStayStopped(api, pairs)).length === 0;
  for (const pair of pairs) await copyRelease(context, pair, runsCommand);
  await copyData(context, pairs, addons, withData);
  if (project !== null) await copyKeptFiles(api, project, to, replacements);
}

async function setUp(
  context: Context,
  pair: Pair,
  stage: Stage,
  wanted: AppSetup,
  secrets?: Secrets,
): Promise<void> {
  const { api, screen } = context;
  const { changes, warnings } = await planSetup(api, { name: pair.name }, wanted, secrets);
  const target = { ...targetOf(context, pair.name), volumePeer: await hostOfData(context, pair) };
  const done = await applyChanges(
    target,
    changes.filter((change) => change.stage === stage),
    {
      // The user has asked for exactly what the original has, and the API checks their rights.
      allow: CONSENT_KINDS,
      around(change, work) {
        screen.note(`${screen.app(pair.name)}: ${change.title}`);
        return work();
      },
    },
  );
  for (const text of [...(stage === 'after' ? warnings : []), ...done.refused]) screen.warn(text);
}

/** That host can run the release, and apps that share volumes meet there again. */
async function hostOfData({ api }: Context, { original }: Pair): Promise<string | undefined> {
  const [volume] = await api.get(volumesPath(original.id));
  const host = (await api.get('/kith/peers')).find(({ id }) => id === volume?.peer.id);
  return host?.runtime === 'docker' && host.state === 'alive' && !host.draining ? host.id : undefined;
}

/** Comes before the code, because each change of a var would run the release command. */
async function copyVars(
  { api }: Context,
  pair: Pair,
  replacements: Replacements,
  { project, withData }: { readonly project: string | null; readonly withData: boolean },
): Promise<void> {
  const path = `/apps/${pair.name}/config-vars` as const;
  const own = repointVars(pair.config, replacements);
  const vars =
    project === null
      ? withOwnAddress(own, pair.setup.kith.image?.name ?? null)
      : asService(own, pair, project, withData);
  const present = await api.get(path);
  const lacking = Object.entries(vars).filter(([key]) => !Object.hasOwn(present, key));
  if (lacking.length > 0) await api.patch(path, Object.fromEntries(lacking));
}

async function copyRelease(context: Context, pair: Pair, runsCommand: boolean): Promise<void> {
  const { api, screen } = context;
  const { original, name, setup, copied, secrets } = pair;
  const hasCode = async (app: string): Promise<boolean> =>
    (await orAbsent(api.get(`/apps/${app}/releases/current`)))?.slug != null;
  if (!(await hasCode(original.id))) return;
  if (!(await hasCode(name))) {
    const release = await screen.progress(`Releasing the code of ${screen.app(original.name)}`, () =>
      api.post(`/kith/apps/${name}/copy/release`, { release_command: runsCommand }),
    );
    await followRelease(context, `/apps/${name}`, release);
  }
  const formation = Object.entries(setup.formation).map(([type, entry]) => [type, { ...entry, quantity: 0 }]);
  await setUp(
    context,
    pair,
    'after',
    { kith: copied.kith, formation: Object.fromEntries(formation) },
    secrets,
  );
  // An app that was never scaled would start at its next release.
  const updates = (await api.get(`/apps/${name}/formation`)).map(({ type }) => ({ type, quantity: 0 }));
  if (updates.length > 0) await api.patch(`/apps/${name}/formation`, { updates });
}

async function neverStarted({ api }: Context, pairs: readonly Pair[]): Promise<boolean> {
  const types = (await Promise.all(pairs.map(({ name }) => api.get(`/apps/${name}/formation`)))).flat();
  // A project starts its web services last.
  const webs = types.filter(({ type }) => type === 'web');
  return (webs.length > 0 ? webs : types).every(
    ({ quantity, stopped_quantity }) => !quantity && !stopped_quantity,
  );
}

/** One dyno of each type that answers others. The rest are workers. */
async function startServers(context: Context, { name, original, setup }: Pair): Promise<void> {
  const { api } = context;
  const { internal_ports: ports = {}, names } = setup.kith;
  const databases = await api.get(`/kith/apps/${original.id}/database-servers`);
  const servers = [
    'web',
    ...Object.keys(ports),
    ...(names?.services.map(({ type }) => type) ?? []),
    ...databases.map(({ process_type }) => process_type),
  ];
  const updates = Object.entries(setup.formation).flatMap(([type, { quantity }]) =>
    quantity > 0 && servers.includes(type) ? { type, quantity: 1 } : [],
  );
  if (updates.length === 0) return;
  await api.patch(`/apps/${name}/formation`, { updates });
  await waitUntilSteady(context, [{ app: name, mayEnd: false }]);
}

async function pauseNotes({ api }: Context, pairs: readonly Pair[]): Promise<readonly string[]> {
  const notes: string[] = [];
  for (const { name, setup } of pairs) {
    for (const { type, quantity } of await api.get(`/apps/${name}/formation`))
      if (quantity === 0 && (setup.formation[type]?.quantity ?? 0) > 0)
        notes.push(`${type} of ${name} is paused. To start it, run \`kith ps:scale ${type}=1 -a ${name}\``);
    if ((await api.get(`/kith/apps/${name}/jobs`)).some(({ paused }) => paused === true))
      notes.push(`The jobs of ${name} are paused. To resume them, run \`kith schedule:resume -a ${name}\``);
  }
  return notes;
}

async function statusOf({ api }: Context, { name }: Pair): Promise<CopyReport['apps'][number]> {
  const up = (await api.get(`/apps/${name}/dynos`)).filter(
    ({ state, one_off }) => state === 'up' && one_off !== true,
  );
  const url = up.some(({ type }) => type === 'web') ? urlToOpen(await api.get(`/apps/${name}`)) : null;
  return { name, url, up: up.length };
}
