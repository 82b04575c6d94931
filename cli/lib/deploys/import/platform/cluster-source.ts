import { z } from 'zod';
import { serverKind } from '../../../../../src/lib/databases/engines.ts';
import { INTERNAL_HOST } from '../../../../../src/lib/names/internal-host.ts';
import { failOnStall } from '../../../api/stall.ts';
import { DUMP_MS } from '../../../data/databases/databases.ts';
import { followRelease } from '../../push/follow-release.ts';
import { CliError, UsageError } from '../../../line/cli-error.ts';
import type { Context } from '../../../line/context.ts';
import { COPY_MS, parseMount, sharesPath, volumesPath } from '../../../data/volumes.ts';
import { mapConfig } from '../map-config.ts';
import type { Source, SourceApp, SourceCode, SourceData } from '../source.ts';
import { spool } from '../spool.ts';
import { clusterAccess } from './cluster-login.ts';
import { clusterSettings } from './cluster-settings.ts';
import { gitCode } from './downloads.ts';
import { freeze, thaw } from './freeze.ts';
import { isFrozen } from './is-frozen.ts';
import { PlatformApi } from './platform-api.ts';
import { listApps, readPlatformApp } from './read-app.ts';
import { configInUse, identified, named } from './resources.ts';
import { orAbsent } from '../../../api/or-absent.ts';

/** The states of dynos that cannot write. */
const ENDED = ['crashed', 'idle'];

const appRef = z.object({ id: z.string(), name: z.string() });
const share = z.object({
  app: appRef,
  volume: named.extend({ app: appRef }).nullable(),
  type: z.string(),
  path: z.string(),
  read_only: z.boolean(),
});
const job = z.object({ paused: z.boolean().optional() });

/** Another Kith cluster. Everything travels through its API, because only its dynos can reach its databases. */
export async function clusterSource(
  context: Context,
  from: string,
  caFile: string | undefined,
): Promise<Source> {
  const api = new PlatformApi(await clusterAccess(context.world, from, caFile), context.world);
  await mustBeOtherCluster(context, api);
  const pause = ({ id }: SourceApp, paused: boolean): Promise<void> =>
    api.write('PUT', `/kith/apps/${id}/job-pause`, { paused });
  return {
    label: api.access.label,
    async listApps(team) {
      // Database servers stay: their data moves with the add-ons.
      const providers = await api.get(
        '/kith/providers',
        z.object({ app: named.nullable(), extra_servers: named.array().default([]) }).array(),
      );
      const servers = providers.flatMap(({ app, extra_servers: extras }) => [app, ...extras]);
      return (await listApps(api, team)).filter((name) => !servers.some((app) => app?.name === name));
    },
    readApp: (name) => readApp(context, api, name),
    freeze: (app) => pause(app, true).then(() => freeze(api, app, ENDED)),
    isFrozen: (app) => isFrozen(api, app, ENDED),
    thaw: (app) => thaw(api, app).then(() => pause(app, app.hasPausedJobs === true)),
  };
}

async function mustBeOtherCluster(context: Context, api: PlatformApi): Promise<void> {
  const { label } = api.access;
  if ((await orAbsent(api.get('/kith/imports', z.unknown().array()))) === null)
    throw new CliError(`"${label}" is not a Kith peer that supports imports`, {
      hint: 'Check the address, or run `kith upgrade PACKAGE` there',
    });
  if ((await api.get('/kith/cluster', identified)).id === (await context.api.get('/kith/cluster')).id)
    throw new UsageError(
      `"${label}" is both source and destination`,
      'Choose the destination with --host or `kith login`',
    );
}

async function readApp(context: Context, api: PlatformApi, name: string): Promise<SourceApp> {
  const { common, app, slug, releases } = await readPlatformApp(api, name, ({ id, service }) =>
    dataOf(api, id, service),
  );
  const path = `/kith/apps/${app.id}`;
  const jobs = await api.get(`${path}/jobs`, job.array());
  const { volumes, unmatched, ...settings } = await clusterSettings(api, app.id);
  const gitUrl = `${api.access.endpoint.base}/${app.name}.git`;
  const held = releases.find(({ status, fallback }) => status === 'succeeded' && fallback?.current === true);
  // The newest config vars may be the reason for the failure.
  const inUse = held && (await api.get(`${path}/config-in-use`, configInUse));
  const left = [
    ...(held
      ? [`v${held.version} failed and is held back, so the import takes the release that serves`]
      : []),
    ...(inUse?.unused ?? []).map(
      ({ name }) => `The last change of ${name} is not in use there, and is left out`,
    ),
  ];
  return {
    ...common,
    config: inUse?.vars ?? common.config,
    hasKithStack: true,
    ...settings,
    code:
      slug === null
        ? []
        : [transfer(context, api, `${path}/slugs/${slug.id}/transfer`), ...gitCode(api, gitUrl, slug.commit)],
    hasPausedJobs: jobs.some(({ paused }) => paused === true),
    volumes: Object.entries(volumes).map(([name, { mount, links }]) => ({
      name,
      mount: mount === undefined ? null : parseMount(mount),
      links,
      stopsApp: true,
      open: () => api.stream(`${volumesPath(app.id, name)}/backup`, COPY_MS).then(failOnStall),
    })),
    shares: (await api.get(sharesPath(app.id), share.array())).flatMap((each) =>
      each.volume === null ? [] : [{ ...each, volume: each.volume }],
    ),
    unmatched: [...common.unmatched, ...unmatched, ...left, ...inClusterVars(common)],
  };
}

/** Internal ports keep their numbers, but only if their apps move too. */
function inClusterVars(app: SourceApp): readonly string[] {
  return [...mapConfig(app).vars]
    .filter(([, value]) => typeof value === 'string' && value.includes(INTERNAL_HOST))
    .map(
      ([key]) =>
        `${key} mentions ${INTERNAL_HOST}, which will mean this cluster. Check that it has that port`,
    );
}

function dataOf(api: PlatformApi, id: string, service: string): SourceData | null {
  const kind = serverKind(service)?.engine;
  if (kind === undefined) return null;
  return {
    kind,
    open: () => api.stream(`/kith/addons/${id}/dump`, DUMP_MS).then(failOnStall),
    count: () => api.get(`/kith/addons/${id}/counts`, z.record(z.string(), z.int()), { timeoutMs: DUMP_MS }),
  };
}

function transfer(context: Context, api: PlatformApi, path: string): SourceCode {
  return {
    kind: 'other',
    title: 'the same slug or image',
    version: path,
    async deploy(app) {
      const release = await context.screen.progress('Copying its layers', async (update) => {
        await using upload = await spool(() => api.stream(path, COPY_MS).then(failOnStall), update);
        return await context.api.putBytes(`/kith/slug-transfers/${app}`, {
          upload,
          timeoutMs: COPY_MS,
        });
      });
      await followRelease(context, `/apps/${app}`, release);
    },
  };
}
