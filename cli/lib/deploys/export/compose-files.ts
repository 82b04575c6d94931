import { isArg } from '../../../../src/lib/settings/sealed-words.ts';
import { composeText, literal } from './compose-text.ts';
import { SERVERS } from './database-servers.ts';
import { folderMounts } from './host-folders.ts';
import { movedConfig } from './moved-config.ts';
import { systemMounts } from './privilege-keys.ts';
import { DYNO_USER, processService, type Process, settingsOf } from './process-service.ts';
import { projectNetworks } from './networks.ts';
import { serviceName, volumesOf, type Member, type Project } from './project.ts';
import type { SavedDatabase } from './save-data.ts';

const RESTORE = 'restore-volumes';

export function composeFile(project: Project): string {
  const { members, stamp, databases, tarImage } = project;
  const [{ app }] = members;
  const services = Object.fromEntries([
    ...members.flatMap((member) =>
      member.processes.map((process) => [
        serviceName(member, process.type),
        appService(project, member, process),
      ]),
    ),
    ...databases.map((database) => [database.service, databaseService(database)]),
    ...(tarImage === null ? [] : [[RESTORE, restoreService(members, tarImage)]]),
  ]);
  const names = [
    ...volumesOf(members).map(({ name }) => `volume-${name}`),
    ...databases.map(({ service }) => service),
    ...(tarImage === null ? [] : [RESTORE]),
  ];
  const volumes = Object.fromEntries(names.map((name) => [name, { name: `${app.name}-${stamp}-${name}` }]));
  return composeText(`${app.name} v${app.release.version}. See README.md.`, {
    services,
    volumes,
    networks: projectNetworks(members.map((member) => member.app.names)),
  });
}

/** Holds the secrets. Compose's versions disagree on the quoting of `env_file`, so the services extend this file. */
export function configFile(project: Project): string {
  const programs = project.members.flatMap((member) => {
    const environment = movedConfig(project, member);
    const bases = member.processes.map((process) => splitService(member, process));
    return bases.map(({ base, secret }) => [base, { environment, ...secret }]);
  });
  const servers = project.databases.map(({ service, kind, password }) => [
    service,
    { environment: { [SERVERS[kind].passwordVar]: password } },
  ]);
  return composeText('Config vars and passwords. Write each $ as $$.', {
    services: Object.fromEntries([...programs, ...servers]),
  });
}

function appService(project: Project, member: Member, process: Process): object {
  const { app, files } = member;
  const databases = project.databases.filter(({ id }) => app.databases.some(({ addon }) => addon.id === id));
  // Without `nocopy`, Docker would fill the volume from the image before it is restored.
  const volumes = app.volumes.flatMap(({ name, mounts }) =>
    mounts
      .filter(({ type }) => type === process.type)
      .map(({ path, read_only }) =>
        literal(`volume-${name}:${path}:${read_only === true ? 'ro,' : ''}nocopy`),
      ),
  );
  const mounted = files.filter(({ type }) => type === process.type).map(({ file, path }) => bind(file, path));
  const { base, open } = splitService(member, process);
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
      ...declaredDependencies(project, member),
      ...Object.fromEntries(databases.map(({ service }) => [service, { condition: 'service_healthy' }])),
      ...(volumes.length === 0 ? {} : { [RESTORE]: { condition: 'service_completed_successfully' } }),
    },
  };
}

/** The `depends_on` of the project's own file. A task that has run, or a service that stays behind, is not waited for. */
function declaredDependencies({ members, dependencies }: Project, { app }: Member): object {
  const entries = (dependencies.get(app.id) ?? []).flatMap(({ service, condition }) =>
    members.flatMap((other) => {
      const { type } = other.app.names.services.find(({ names }) => names[0] === service.toLowerCase()) ?? {};
      const isRunning = other.app.formation.some((each) => each.type === type && each.quantity > 0);
      if (type === undefined || !isRunning) return [];
      const checks = other.app.checks.find((each) => each.type === type)?.checks ?? [];
      const isAwaited = condition === 'service_healthy' && checks.some(({ uptime }) => uptime === undefined);
      return [[serviceName(other, type), { condition: isAwaited ? condition : 'service_started' }]];
    }),
  );
  return Object.fromEntries(entries);
}

/** If the app has sealed words, its commands are secrets too, and go into the service of config.yaml named `base`. */
function splitService(
  { app, layout }: Member,
  process: Process,
): { readonly base: string; readonly open: object; readonly secret: object } {
  const service = processService(app, process, layout);
  const base = `app${layout.suffix}`;
  if (!Object.keys(app.config).some(isArg)) return { base, open: service, secret: {} };
  const { command, entrypoint, healthcheck, ...open }: Record<string, unknown> = { ...service };
  return { base: `${base}.${process.type}`, open, secret: { command, entrypoint, healthcheck } };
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

function restoreService(members: readonly Member[], image: string): object {
  const all = volumesOf(members);
  const volumes = all.map(({ name }) => `volume-${name}:/volumes/${name}`);
  // Dynos that ran as processes had another user.
  const ofSlugs = all.filter(({ name, owner }) => {
    const users = members.filter(({ app }) => app.volumes.some((each) => each.name === name));
    const decider = users.find(({ app }) => app.id === owner) ?? users[0];
    return decider?.processes.some(({ defaults }) => defaults === null);
  });
  return {
    ...scriptService(image, 'volumes', [bind('volumes', '/archives'), `${RESTORE}:/state`, ...volumes]),
    environment: { OWNER: DYNO_USER, OWNED: ofSlugs.map(({ name }) => name).join(' ') },
    // The image may be an app's, with its own user and check.
    user: '0:0',
    healthcheck: { disable: true },
    network_mode: 'none',
  };
}

function scriptService(image: string, script: string, volumes: readonly string[]): object {
  return {
    image,
    entrypoint: ['/bin/bash', '/kith-start'],
    volumes: [bind(`scripts/${script}`, '/kith-start'), ...volumes],
  };
}

/** `z` lets containers read the file on hosts with SELinux. */
function bind(file: string, path: string): string {
  return literal(`./${file}:${path}:ro,z`);
}
