import type { ContainerResource } from '../../../../src/api/dynos/container.ts';
import { limitKeys } from './limit-keys.ts';
import { fillCommand, imageCommand } from '../../../../src/dynos/containers/image-command.ts';
import {
  bringsInit,
  defaultPortOf,
  type ImageDefaults,
} from '../../../../src/dynos/containers/image-defaults.ts';
import { fillWords, type Args } from '../../../../src/lib/settings/sealed-words.ts';
import { DYNO_UID, isRootUser } from '../../../../src/dynos/containers/users.ts';
import { MEMORY_VARIABLE } from '../../../../src/dyno-sizes.ts';
import { EXIT_TIMEOUT_MS } from '../../../../src/dynos/life/timeouts.ts';
import { networkModeOf } from '../../../../src/ledger/containers/network-mode.ts';
import { literal } from './compose-text.ts';
import type { TypeImage } from './export-images.ts';
import { healthCheckOf } from './health-check.ts';
import { layoutOf, type Layout } from './layout.ts';
import { gpuResources, privilegeKeys } from './privilege-keys.ts';
import { serviceNetworks } from './networks.ts';
import type { ExportedApp } from './read-app.ts';
import { servicePorts } from './service-ports.ts';
import { networkKeys } from './network-keys.ts';

export type Process = TypeImage & {
  readonly type: string;
  readonly command: string;
  readonly isPulled: boolean;
  readonly webPort?: number | undefined;
  readonly wantsBuffering?: boolean;
};

export const DYNO_USER = `${DYNO_UID}:${DYNO_UID}`;
const ANY_PORT = 5000;
const HTTP_PORT = 80;
/** The function keeps the profile scripts from seeing or changing the command. */
const WITH_PROFILE = [
  '/bin/bash',
  '-c',
  'profile() { for f in /app/.profile.d/*.sh /app/.profile; do [ ! -f "$f" ] || . "$f"; done; }; profile; exec "$@"',
  'bash',
];

/** The Compose service that runs a process type as its dynos ran, apart from config vars and mounts. */
export function processService(app: ExportedApp, process: Process, layout: Layout = layoutOf(app)): object {
  const { type, defaults, fields } = process;
  const { quantity = 0, size = '', pin } = app.formation.find((each) => each.type === type) ?? {};
  const limits = limitKeys(settingsOf(app, process), size);
  const stored = app.checks.find((each) => each.type === type)?.checks ?? [];
  const checks = stored.map((check) =>
    typeof check.command === 'object' ? { ...check, command: fillWords(check.command, app.config) } : check,
  );
  const shell = defaults === null ? [...WITH_PROFILE, 'bash', '-c'] : ['/bin/sh', '-c'];
  const port = portOfProcess(app, process);
  const gpus = gpuResources(settingsOf(app, process));
  return {
    ...fields,
    ...(defaults === null
      ? slugProgram(process)
      : imageProgram(process, defaults, settingsOf(app, process), app.config)),
    environment: {
      DYNO: `${type}.1`,
      [MEMORY_VARIABLE]: limits.quotaMiB?.toString(),
      ...environmentOf(app, process),
    },
    ...(quantity === 0
      ? { profiles: ['manual'], deploy: gpus }
      : { restart: 'unless-stopped', deploy: { replicas: quantity, ...gpus } }),
    ports: servicePorts(app, process, port, layout.web),
    networks: serviceNetworks(app.names, type, layout.serviceOf(app.id, type) ?? type),
    devices: pin?.devices.length ? pin.devices.map(literal) : undefined,
    ...limits.keys,
    stop_grace_period: `${settingsOf(app, process).stop_timeout ?? EXIT_TIMEOUT_MS / 1_000}s`,
    ...privilegeKeys(settingsOf(app, process)),
    ...networkKeys(settingsOf(app, process), pin?.devices, layout.serviceOf),
    healthcheck: healthCheckOf(checks, port, shell),
  };
}

export function portOfProcess(app: ExportedApp, process: Process): number {
  const named = app.names.services.find(({ type }) => type === process.type);
  // On Kith, port 80 of a service name leads to $PORT. In the host's network, only root could open that port.
  const isOwn = networkModeOf(settingsOf(app, process)).tag !== 'host';
  return fixedPort(app, process) ?? named?.ports[0] ?? (named !== undefined && isOwn ? HTTP_PORT : ANY_PORT);
}

function fixedPort(app: ExportedApp, process: Process): number | null {
  const { defaults, type } = process;
  const { port = null } = settingsOf(app, process);
  if (port !== null || defaults === null) return port;
  return defaultPortOf(process, defaults, type, app.config['PORT']);
}

function environmentOf(app: ExportedApp, process: Process): object {
  const published = app.published.filter(({ inside }) => inside === null);
  const listens = [{ type: 'web' }, ...app.ports, ...published, ...app.names.services].some(
    ({ type }) => type === process.type,
  );
  const keepsOwn = 'PORT' in app.config && fixedPort(app, process) !== null;
  return {
    PORT: listens && !keepsOwn ? String(portOfProcess(app, process)) : undefined,
    HOME: process.defaults === null ? '/app' : undefined,
    // An export has no router to give chunked uploads a length.
    KITH_OWN_BUFFERING: process.wantsBuffering && app.rules['buffering'] !== 'off' ? '1' : undefined,
    // Makes Docker's init signal all processes, as Kith does.
    TINI_KILL_PROCESS_GROUP: process.isPulled || settingsOf(app, process).stop_signal ? undefined : '1',
  };
}

export function settingsOf(
  { containers }: ExportedApp,
  { type, defaults }: Process,
): Partial<ContainerResource> {
  return (defaults && containers.find((each) => each.type === type)) ?? {};
}

function slugProgram({ command }: Process): object {
  return {
    entrypoint: WITH_PROFILE.map(literal),
    command: ['bash', '-c', literal(command)],
    user: DYNO_USER,
    working_dir: '/app',
    init: true,
  };
}

function imageProgram(
  { command, isPulled }: Process,
  defaults: ImageDefaults,
  settings: Partial<ContainerResource>,
  args: Args,
): object {
  const { working_dir, shm_mib } = settings;
  const entrypoint = settings.entrypoint && fillWords(settings.entrypoint, args);
  const words = imageCommand(fillCommand(command, args));
  const [program = ''] = [...(entrypoint ?? defaults.Entrypoint ?? []), ...words];
  const isRootDenied = isRootUser(settings.user ?? defaults.User ?? '') && settings.root !== true;
  return {
    entrypoint: entrypoint?.length === 0 ? [''] : entrypoint?.map(literal),
    command: words.map(literal),
    user: isRootDenied ? DYNO_USER : (settings.user ?? undefined),
    working_dir: working_dir ? literal(working_dir) : undefined,
    init: settings.init ?? !(isPulled && bringsInit(defaults, program)),
    stop_signal: settings.stop_signal ?? undefined,
    shm_size: shm_mib ? `${shm_mib}m` : undefined,
  };
}
