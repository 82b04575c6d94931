import type { ConfigVars } from '../../../../src/api/config-vars.ts';
import { isArg } from '../../../../src/lib/settings/sealed-words.ts';
import { INTERNAL_HOST } from '../../../../src/lib/names/internal-host.ts';
import { aliasOf, aliasUrl } from '../../data/databases/url-alias.ts';
import { composeText, literal } from './compose-text.ts';
import { folderMounts } from './host-folders.ts';
import { systemMounts } from './privilege-keys.ts';
import { DYNO_USER, portOfProcess, processService, type Process, settingsOf } from './process-service.ts';
import { projectNetworks } from './networks.ts';
import type { ExportedApp } from './read-app.ts';
import type { SavedDatabase, SavedFile } from './save-data.ts';
import { realName } from '../../../../src/lib/settings/dotted-names.ts';

export type Project = {
  readonly app: ExportedApp;
  /** Part of the volumes' names, so that the data of an earlier export is never mistaken for this one's. */
  readonly stamp: string;
  readonly commit: string | null;
  readonly processes: readonly Process[];
  readonly databases: readonly SavedDatabase[];
  readonly files: readonly SavedFile[];
  /** The image that unpacks volumes. Null without volumes. */
  readonly tarImage: string | null;
};

const RESTORE = 'restore-volumes';
const INTERNAL_ADDRESS = new RegExp(`${INTERNAL_HOST}:\\d+`, 'g');
const SERVERS = {
  postgresql: {
    passwordVar: 'PASSWORD',
    url: (host: string, password: string): string => `postgres://app:${password}@${host}:5432/app`,
    // During the restore, the server has no TCP port.
    test: '/usr/lib/postgresql/*/bin/pg_isready --host=127.0.0.1',
    fields: { environment: { PGHOST: '/tmp', PGUSER: 'app' }, stop_signal: 'SIGINT', shm_size: '256m' },
  },
  redis: {
    passwordVar: 'REDISCLI_AUTH',
    url: (host: string, password: string): string => `redis://default:${password}@${host}:6379`,
    test: '[ "$$(redis-cli PING)" = PONG ]',
    fields: {},
  },
};

export function composeFile(project: Project): string {
  const { app, stamp, processes, databases, tarImage } = project;
  const services = Object.fromEntries([
    ...processes.map((process) => [process.type, appService(project, process)]),
    ...databases.map((database) => [database.service, databaseService(database)]),
    ...(tarImage === null ? [] : [[RESTORE, restoreService(project, tarImage)]]),
  ]);
  const names = [
    ...app.volumes.map(({ name }) => `volume-${name}`),
    ...databases.map(({ service }) => service),
    ...(tarImage === null ? [] : [RESTORE]),
  ];
  const volumes = Object.fromEntries(names.map((name) => [name, { name: `${app.name}-${stamp}-${name}` }]));
  return composeText(`${app.name} v${app.release.version}. See README.md.`, {
    services,
    volumes,
    networks: projectNetworks(app.names),
  });
}

/** Holds the secrets. Compose's versions disagree on the quoting of `env_file`, so the services extend this file. */
export function configFile(project: Project): string {
  const environment = Object.fromEntries(
    Object.entries(configOf(project)).map(([key, value]) => [key, literal(value)]),
  );
  const servers = project.databases.map(({ service, kind, password }) => [
    service,
    { environment: { [SERVERS[kind].passwordVar]: password } },
  ]);
  const programs = project.processes.flatMap((process) => {
    const { base, secret } = splitService(project.app, process);
    return base === 'app' ? [] : [[base, { environment, ...secret }]];
  });
  return composeText('Config vars and passwords. Write each $ as $$.', {
    services: { app: { environment }, ...Object.fromEntries([...programs, ...servers]) },
  });
}

/** The config vars, with the addresses that databases and internal ports have in the project. */
export function configOf({ app, commit, databases, processes }: Project): ConfigVars {
  const moved = new Map<string, string>();
  for (const { type, address } of app.ports) {
    const process = processes.find((each) => each.type === type);
    if (process !== undefined) moved.set(address, `${type}:${portOfProcess(app, process)}`);
  }
  const urls = databases.flatMap(({ kind, vars, service, password }) =>
    vars.flatMap((key) => {
      const url = URL.parse(app.config[key] ?? '');
      return url === null ? [] : [{ key, url, now: SERVERS[kind].url(service, password) }];
    }),
  );
  const move = (value: string): string => {
    const alias = aliasOf(value, urls);
    const same = urls.find(({ key }) => key === alias?.sameAs);
    if (alias !== null && same !== undefined) return aliasUrl(alias, same.now);
    return urls
      .reduce((text, { url, now }) => text.replaceAll(url.href, now), value)
      .replaceAll(INTERNAL_ADDRESS, (address) => moved.get(address) ?? address);
  };
  const platform = ['KITH', 'HEROKU'].flatMap((prefix) => [
    [`${prefix}_APP_NAME`, app.name],
    [`${prefix}_APP_ID`, app.id],
    [`${prefix}_RELEASE_VERSION`, `v${app.release.version}`],
  ]);
  return {
    ...Object.fromEntries([
      ...Object.entries(app.config)
        .filter(([key]) => !isArg(key))
        .map(([key, value]) => [realName(key), move(value)]),
      ...platform,
    ]),
    HEROKU_RELEASE_CREATED_AT: app.release.created_at,
    HEROKU_SLUG_COMMIT: commit ?? '',
    HEROKU_SLUG_DESCRIPTION: app.release.description,
  };
}

function appService({ app, databases, files }: Project, process: Process): object {
  // Without `nocopy`, Docker would fill the volume from the image before it is restored.
  const volumes = app.volumes.flatMap(({ name, mounts }) =>
    mounts
      .filter(({ type }) => type === process.type)
      .map(({ path, read_only }) =>
        literal(`volume-${name}:${path}:${read_only === true ? 'ro,' : ''}nocopy`),
      ),
  );
  const mounted = files.filter(({ type }) => type === process.type).map(({ file, path }) => bind(file, path));
  const { base, open } = splitService(app, process);
  return {
    extends: { file: 'config.yaml', service: base },
    ...open,
    volumes: [
      ...volumes,
      ...mounted,
      ...folderMounts(app, process.type),
      ...systemMounts(settingsOf(app, process)),
    ],
    depends_on: {
      ...Object.fromEntries(databases.map(({ service }) => [service, { condition: 'service_healthy' }])),
      ...(volumes.length === 0 ? {} : { [RESTORE]: { condition: 'service_completed_successfully' } }),
    },
  };
}

/** If the app has sealed words, its commands are secrets too, and go into the service of config.yaml named `base`. */
function splitService(
  app: ExportedApp,
  process: Process,
): { readonly base: string; readonly open: object; readonly secret: object } {
  const service = processService(app, process);
  if (!Object.keys(app.config).some(isArg)) return { base: 'app', open: service, secret: {} };
  const { command, entrypoint, healthcheck, ...open }: Record<string, unknown> = { ...service };
  return { base: `app-${process.type}`, open, secret: { command, entrypoint, healthcheck } };
}

function databaseService({ kind, service, image, file }: SavedDatabase): object {
  const { fields, test } = SERVERS[kind];
  return {
    extends: { file: 'config.yaml', service },
    ...scriptService(image, kind, [bind(file, '/dump'), `${service}:/data`]),
    ...fields,
    restart: 'unless-stopped',
    stop_grace_period: '60s',
    // The start period allows for restoring a large dump.
    healthcheck: { test: ['CMD-SHELL', test], interval: '3s', start_period: '6h' },
  };
}

function restoreService({ app, processes }: Project, image: string): object {
  const volumes = app.volumes.map(({ name }) => `volume-${name}:/volumes/${name}`);
  return {
    ...scriptService(image, 'volumes', [bind('volumes', '/archives'), `${RESTORE}:/state`, ...volumes]),
    // Dynos that ran as processes had another user.
    environment: { OWNER: processes.some(({ defaults }) => defaults === null) ? DYNO_USER : '' },
    network_mode: 'none',
  };
}

function scriptService(image: string, script: string, volumes: readonly string[]): object {
  return {
    image,
    entrypoint: ['bash', '/start'],
    volumes: [bind(`scripts/${script}`, '/start'), ...volumes],
  };
}

/** `z` lets containers read the file on hosts with SELinux. */
function bind(file: string, path: string): string {
  return literal(`./${file}:${path}:ro,z`);
}
