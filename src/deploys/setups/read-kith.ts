import type { CheckResource, HealthChecksResource } from '../../api/dynos/health-check.ts';
import { SETTING_NAMES, type ContainerResource } from '../../api/dynos/container.ts';
import type { JobResource } from '../../api/dynos/job.ts';
import type { AppResource } from '../../api/app.ts';
import type { RoutingResource } from '../../api/routing/routing.ts';
import { portSpecText } from '../../api/routing/published-port-text.ts';
import { DEFAULT_SIZE } from '../../dyno-sizes.ts';
import { JOB_SECONDS_MAX, JOB_TYPE } from '../../ledger/jobs/job-types.ts';
import { AS_APP, EVERYONE } from '../../ledger/published-ports/published-types.ts';
import { withActiveLinks } from '../../lib/limits/volume-links.ts';
import { exactDuration } from '../../lib/text/duration.ts';
import { jsonOrNull } from '../../lib/text/json-or-null.ts';
import { appPath, kithPath, unless, withAppNames } from './api-calls.ts';
import { writtenPrivilege, type KithField, type KithFields } from './kith-fields.ts';
import type { Secrets, SetupReader } from './setup-types.ts';

/** How the API shows a destroyed app in a rule. */
const GONE = '(gone)';

/** Reads the fields of `kith` from an app, with no right but `view`. It also understands the answers of Kith 0.24.0. */
export async function readKith(api: SetupReader, name: string): Promise<KithFields> {
  const app = await api.get(appPath(name));
  const [image, network, data, dynos] = await Promise.all([
    readImage(api, app),
    readNetwork(api, app),
    readData(api, app),
    readDynos(api, app),
  ]);
  return withoutEmpty({ ...image, ...network, ...data, ...dynos });
}

/** The secrets that `kith` has only by name, except those of backups, which the API never shows. */
export async function readSecrets(api: SetupReader, app: string, kith: KithFields): Promise<Secrets> {
  const { rules } = await api.get(`${kithPath(app)}/routing/hashes`);
  const files: Record<string, NonNullable<Secrets['files']>[string]> = {};
  for (const [type, container] of Object.entries(kith.containers ?? {}))
    if (container.files !== undefined)
      files[type] = await api.get(`${kithPath(app)}/containers/${encodeURIComponent(type)}/files`);
  return {
    logins: Object.fromEntries(Object.entries(rules).filter(([key]) => key.startsWith('basic-auth:'))),
    files,
    drains: await drainUrls(api, app),
  };
}

/** Leaves out fields that say nothing, so that the file stays short. */
export function withoutEmpty<T extends object>(all: T): T {
  const isEmpty = (value: unknown): boolean =>
    value == null || value === '' || (typeof value === 'object' && Object.keys(value).length === 0);
  return Object.fromEntries(Object.entries(all).filter(([, value]) => !isEmpty(value))) as T;
}

async function readImage(api: SetupReader, app: AppResource): Promise<KithFields> {
  const found = await unless([404], api.get(`${kithPath(app.id)}/image`));
  if (found === null) return {};
  const types = Object.entries(found.process_types).map(([type, command]) => {
    const words = jsonOrNull(command ?? '');
    return [type, Array.isArray(words) ? words.map(String) : command] as const;
  });
  return {
    image: {
      name: found.image,
      types: Object.fromEntries(types),
      ...(found.auto_update && { auto_update: true }),
      ...(found.back_up_first && { backup_first: true }),
    },
  };
}

async function readNetwork(api: SetupReader, app: AppResource): Promise<KithFields> {
  const path = kithPath(app.id);
  const [domains, { redirect, hsts }, routing, internal, published, names] = await Promise.all([
    api.get(`${appPath(app.id)}/domains`),
    api.get(`${path}/traffic`),
    api.get(`${path}/routing`),
    api.get(`${path}/ports`),
    api.get(`${path}/published-ports`),
    api.get(`${path}/service-names`),
  ]);
  return {
    domains: domains.flatMap(({ kind, hostname }) => (kind === 'custom' ? hostname : [])).toSorted(),
    ...(app.acm && { certs_auto: true }),
    ...(redirect !== null && { https: redirect.port ?? true }),
    ...(hsts !== null && {
      hsts: {
        time: exactDuration(hsts.seconds),
        ...(hsts.subdomains && { subdomains: true }),
        ...(hsts.preload && { preload: true }),
      },
    }),
    routing: rulesOf(routing),
    internal_ports: Object.fromEntries(internal.map(({ type, number }) => [type, number])),
    published_ports: published.map((each) => ({
      type: each.type,
      port: portSpecText(each),
      // A port without a setting ignores the app's rules.
      ...(each.allow !== AS_APP && { allow: each.allow ?? EVERYONE }),
      ...(each.proxy_protocol && { proxy_protocol: true }),
    })),
    ...(names.group !== null && {
      names: {
        group: names.group,
        services: names.services.map((each) => ({
          type: each.type as KithField<'names'>['services'][number]['type'],
          names: [...each.names],
          ports: [...each.ports],
        })),
        ...(names.open === true && { open: true }),
        ...(names.networks !== undefined && { networks: names.networks.map(({ name }) => name) }),
      },
    }),
  };
}

function rulesOf({ rules }: RoutingResource): KithField<'routing'> {
  const isHidden = (key: string, value: string): boolean =>
    key.startsWith('basic-auth:') || (key === 'forward-auth' && value.startsWith(GONE));
  return Object.fromEntries(
    Object.entries(rules)
      .filter(([, value]) => value !== GONE)
      .map(([key, value]) => [key, isHidden(key, value) ? null : value]),
  );
}

async function readData(api: SetupReader, app: AppResource): Promise<KithFields> {
  const [listed, shares, schedules, attachments] = await Promise.all([
    api.get(`${kithPath(app.id)}/volumes`),
    api.get(`${kithPath(app.id)}/volume-shares`),
    api.get('/kith/backup-schedules'),
    api.get(`${appPath(app.id)}/addon-attachments`),
  ]);
  const volumes = withActiveLinks(
    listed.map((each) => ({ ...each, createdAt: Date.parse(each.created_at) })),
  );
  // The protection policy makes its own live copies and schedules again.
  const own = schedules.filter((each) => each.app?.id === app.id && each.inherited !== true);
  return {
    volumes: Object.fromEntries(
      volumes.map(({ name, mount, links = [], live_copy: copy }) => [
        name,
        {
          ...(mount !== null && { mount: `${mount.type}:${mount.path}` }),
          ...(links.length > 0 && { links: [...links] }),
          ...(copy !== undefined && copy.inherited !== true && { replicate: copy.failover }),
        },
      ]),
    ),
    shares: shares.flatMap(({ app: user, volume, type, path, read_only }) =>
      volume === null || user.id !== app.id
        ? []
        : {
            volume: volume.app.id === app.id ? volume.name : `${volume.app.name}/${volume.name}`,
            mount: `${type}:${path}`,
            ...(read_only && { read_only }),
          },
    ),
    backups: own.flatMap(({ volume, subject_name: subject, location, cron, time_zone, keep, engine }) => {
      const settings = { to: location, at: cron, time_zone, keep };
      if (volume !== undefined) return { volume, ...settings, engine };
      const database = mainAttachment(attachments.filter(({ addon }) => addon.name === subject));
      return database === undefined ? [] : { database: database.name, ...settings };
    }),
  };
}

/** Of an add-on's names in one app, the one that stands for it in the file. */
export function mainAttachment<T extends { readonly name: string }>(all: readonly T[]): T | undefined {
  return all.toSorted((a, b) => a.name.length - b.name.length || (a.name < b.name ? -1 : 1))[0];
}

async function readDynos(api: SetupReader, app: AppResource): Promise<KithFields> {
  const path = kithPath(app.id);
  const [jobs, containers, checks, formation, { setting }, features, drains, layout] = await Promise.all([
    api.get(`${path}/jobs`),
    api.get(`${path}/containers`),
    api.get(`${path}/health-checks`),
    api.get(`${appPath(app.id)}/formation`),
    api.get(`${path}/autosleep`),
    api.get(`${appPath(app.id)}/features`),
    drainUrls(api, app.id),
    api.get(`${path}/layout`),
  ]);
  const settings = await Promise.all(
    containers.map(async (each) => [each.type, await containerOf(api, each)] as const),
  );
  return {
    jobs: jobs.filter(({ source }) => source === 'user').map((job) => jobOf(job, 'forbid')),
    containers: withoutEmpty(Object.fromEntries(settings)),
    checks: withoutEmpty(
      Object.fromEntries(checks.filter((each) => each.has_setting).map((each) => [each.type, checkOf(each)])),
    ),
    pins: Object.fromEntries(
      formation.flatMap(({ type, pin }) =>
        pin === undefined ? [] : [[type, withoutEmpty({ peer: pin.peer.name, devices: [...pin.devices] })]],
      ),
    ),
    ...(setting !== null && { autosleep: setting }),
    features: features.filter(({ enabled }) => enabled).map(({ name }) => name),
    drains: [...new Set(drains.map(drainHost))],
    layout: withoutEmpty({ ...layout, watch: [...layout.watch] }),
  };
}

async function drainUrls(api: SetupReader, app: string): Promise<readonly string[]> {
  const drains = (await unless([403], api.get(`${appPath(app)}/log-drains`))) ?? [];
  return drains.filter(({ addon }) => addon === null).map(({ url }) => url);
}

export function drainHost(url: string): string {
  return URL.parse(url)?.host ?? 'unknown';
}

/** @param overlap the default of the field that gets the job */
export function jobOf(
  job: JobResource,
  overlap: JobResource['concurrency_policy'],
): KithField<'jobs'>[number] {
  const { schedule, command, time_zone, type, size, timeout_seconds, concurrency_policy } = job;
  return {
    schedule,
    command,
    ...(time_zone !== 'UTC' && { time_zone }),
    ...(type !== JOB_TYPE && { type }),
    ...(size !== DEFAULT_SIZE.name && { size }),
    ...(timeout_seconds !== JOB_SECONDS_MAX && { timeout_seconds }),
    ...(concurrency_policy !== overlap && { concurrency_policy }),
    ...(job.at_most_once && { at_most_once: true }),
    ...(job.skip_entrypoint === true && { skip_entrypoint: true }),
  };
}

async function containerOf(
  api: SetupReader,
  container: ContainerResource,
): Promise<KithField<'containers'>[string]> {
  const names = Object.keys(SETTING_NAMES) as (keyof typeof SETTING_NAMES)[];
  const set = names.filter(
    (name) => container[name] !== null && !(name === 'boot_timeout' && container.boot_fallback),
  );
  const privileges = await withAppNames(api, container.privileges ?? []);
  return {
    ...Object.fromEntries(set.map((name) => [name, container[name]])),
    ...(container.root && { root: true }),
    ...withoutEmpty({
      privileges: privileges.map(writtenPrivilege),
      files: container.files.map(({ path }) => path),
    }),
  };
}

/** A setting may change only the timing of the checks in app.json or the image. */
function checkOf({ source, checks: [check] }: HealthChecksResource): KithField<'checks'>[string] {
  if (check === undefined) return source === 'setting' ? { enabled: false } : {};
  const { interval, timeout, retries, start_period } = check;
  return { ...(source === 'setting' && probeOf(check)), interval, timeout, retries, start_period };
}

function probeOf({ path, content, headers, command }: CheckResource): KithField<'checks'>[string] {
  return withoutEmpty({
    path,
    content,
    headers,
    command: typeof command === 'object' ? [...command] : command,
  });
}
