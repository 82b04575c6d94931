import type { ContainerCreateOptions, HostConfig, MountSettings } from 'dockerode';
import {
  bringsInit,
  defaultPortOf,
  unkeptData,
  type ImageDefaults,
} from '../../../../../src/dynos/containers/image-defaults.ts';
import {
  FOR_ALL,
  FOR_ROOT,
  WITH_DOCKER_DEFAULTS,
} from '../../../../../src/ledger/containers/capabilities.ts';
import { cacheFolders, CACHES_VAR } from '../../../../../src/dynos/containers/cache-folders.ts';
import { imageCommand } from '../../../../../src/dynos/containers/image-command.ts';
import { DYNO_UID, isRootUser, resolveUser, type Owner } from '../../../../../src/dynos/containers/users.ts';
import { PlatformError } from '../../../../../src/errors.ts';
import { grantedPaths } from '../../../../../src/ledger/containers/privileges.ts';
import type { DynoContainer, DynoSpec, VolumeMount } from '../../../../../src/interfaces/runtime.ts';
import { DISPOSABLE_VAR, isDisposable } from '../../../../../src/lib/reports/unkept-data.ts';
import { bind } from '../bind.ts';
import type { ImageFiles } from './image-files.ts';
import { LABEL } from '../labels.ts';

export type ImageUser = Owner & {
  /** For the Engine. Numeric, so that a mounted /etc/passwd cannot turn a name into root. */
  readonly text: string;
  readonly isRootDenied: boolean;
};

/** How to run an image that was pulled or has container settings. */
export type ImageRun = {
  readonly settings: DynoContainer;
  readonly defaults: ImageDefaults;
  readonly user: ImageUser;
  readonly files: readonly VolumeMount[];
};

export async function imageUserOf(
  settings: Partial<DynoContainer> & Pick<DynoContainer, 'mayBeRoot'>,
  defaults: ImageDefaults,
  image: Pick<ImageFiles, 'text'>,
): Promise<ImageUser> {
  const named = settings.user ?? defaults.User ?? '';
  const asked = isRootUser(named) ? named.replace(/^[^:]*/, '0') : named;
  const owner = /^(0|\d+:\d+)$/.test(asked)
    ? resolveUser(asked, '', '')
    : resolveUser(asked, await image.text('/etc/passwd'), await image.text('/etc/group'));
  if (owner === null) {
    throw new PlatformError('invalid_params', `The image has no user or group ${JSON.stringify(named)}`, {
      hint: 'Use numbers: `kith ps:set TYPE user=1000:1000 -a APP`',
    });
  }
  if (owner.uid === 0 && !settings.mayBeRoot)
    return { uid: DYNO_UID, gid: DYNO_UID, text: `${DYNO_UID}:${DYNO_UID}`, isRootDenied: true };
  // Without a group, the Engine adds all of the user's groups.
  return {
    ...owner,
    text: /:./.test(asked) ? `${owner.uid}:${owner.gid}` : String(owner.uid),
    isRootDenied: false,
  };
}

/** Null if the program is expected to listen on any $PORT. */
export function fixedPortOf(spec: DynoSpec, { settings, defaults }: ImageRun): number | null {
  return settings.port ?? defaultPortOf(settings, defaults, typeOf(spec), spec.env['PORT']);
}

/** The signal for the main process. If absent, all processes get SIGTERM, as on Heroku. */
export function stopSignalOf({ settings, defaults }: ImageRun): string | undefined {
  return settings.stopSignal ?? (settings.isPulled ? defaults.StopSignal || 'SIGTERM' : undefined);
}

/** Whether the image's program must be process 1. */
function isOwnInit({ command }: DynoSpec, { settings, defaults }: ImageRun): boolean {
  if (settings.hasInit !== undefined) return !settings.hasInit;
  const [program = ''] = [...(settings.entrypoint ?? defaults.Entrypoint ?? []), ...imageCommand(command)];
  return settings.isPulled && bringsInit(defaults, program);
}

/** Warnings for the app's log. */
export function warningsOf(spec: DynoSpec, { settings, defaults, user }: ImageRun): readonly string[] {
  const type = typeOf(spec);
  const lost = unkeptData(defaults, [...spec.volumes.map(({ path }) => path), ...grantedPaths(settings)])
    .filter((path) => !isDisposable(path, spec.env[DISPOSABLE_VAR] ?? ''))
    .map(
      (path) =>
        `Warning: data in ${JSON.stringify(path)} is lost when this dyno stops. To keep it, mount a volume at exactly that path: see \`kith help volumes:mount\``,
    );
  if (!user.isRootDenied || (!settings.isPulled && settings.user === undefined)) return lost;
  return [
    `Warning: running as user ${DYNO_UID} instead of root. An admin can allow root: \`kith ps:set ${type} root=true -a APP\``,
    ...lost,
  ];
}

/** Adjusts the request that would create the container of a plain image dyno. */
export function withImageRun(
  plain: ContainerCreateOptions,
  spec: DynoSpec,
  run: ImageRun,
): ContainerCreateOptions {
  const { entrypoint, workingDir, stopSeconds } = run.settings;
  const stopSignal = stopSignalOf(run);
  // Some images give PORT another meaning, such as the port of their database.
  const ownPort = fixedPortOf(spec, run) === null ? undefined : spec.env['PORT'];
  return {
    ...plain,
    User: run.user.text,
    Env: plain.Env?.map((pair) =>
      ownPort !== undefined && pair.startsWith('PORT=') ? `PORT=${ownPort}` : pair,
    ),
    // To the Engine, one empty word means no entrypoint.
    ...(entrypoint === undefined ? {} : { Entrypoint: entrypoint.length === 0 ? [''] : [...entrypoint] }),
    ...(workingDir === undefined ? {} : { WorkingDir: workingDir }),
    ...(stopSeconds === undefined ? {} : { StopTimeout: stopSeconds }),
    ...(stopSignal === undefined
      ? {}
      : { StopSignal: stopSignal, Labels: { ...plain.Labels, [LABEL.stopSignal]: stopSignal } }),
    HostConfig: { ...hostConfigOf(plain.HostConfig ?? {}, spec, run), ...initOf(spec, run) },
  };
}

function hostConfigOf(plain: HostConfig, spec: DynoSpec, run: ImageRun): HostConfig {
  const { volumes } = spec;
  const { settings, user, files } = run;
  return {
    ...plain,
    CapAdd:
      user.uid === 0
        ? [...FOR_ROOT, ...FOR_ALL, ...(settings.hasDockerDefaults === true ? WITH_DOCKER_DEFAULTS : [])]
        : FOR_ALL,
    // Entrypoints raise the limit on open files, and exit if they cannot. The Engine's default is what they expect.
    ...(settings.isPulled ? { Ulimits: plain.Ulimits?.filter(({ Name }) => Name !== 'nofile') } : {}),
    // A tmpfs would hide what the image has in /tmp.
    ...(settings.isPulled || volumes.some(({ path }) => path === '/tmp') ? { Tmpfs: {} } : {}),
    ...(settings.shmMiB === undefined ? {} : { ShmSize: settings.shmMiB * 2 ** 20 }),
    Mounts: [
      ...(plain.Mounts ?? []),
      ...files.map(({ source, path }) => bind(source, path, true)),
      ...cacheMounts(spec, run),
    ],
  };
}

/** A volume without a source is anonymous, and is removed with the container. It belongs to root. */
function cacheMounts(
  { env, volumes }: DynoSpec,
  { settings, user, files }: ImageRun,
): readonly MountSettings[] {
  if (user.uid !== 0) return [];
  const others = [...grantedPaths(settings), ...files.map(({ path }) => path)];
  return cacheFolders(env[CACHES_VAR], volumes, others).map((path) => ({
    Type: 'volume',
    Source: '',
    Target: path,
  }));
}

function initOf(spec: DynoSpec, run: ImageRun): HostConfig {
  return isOwnInit(spec, run) ? { Init: false, PidMode: '' } : {};
}

function typeOf({ name }: DynoSpec): string {
  return name.slice(0, name.lastIndexOf('.'));
}
