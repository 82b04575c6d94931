import type { ProcessType } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { ContainerSettings, FileAccess } from '../../ledger/containers/container-types.ts';
import type { Privilege } from '../../ledger/containers/privileges.ts';
import { hasBootFallback } from '../../ledger/containers/boot-fallback.ts';

/** What users have set for a process type. Null stands for the default. */
export type ContainerResource = {
  readonly app: { readonly id: string; readonly name: string };
  readonly type: string;
  /** The port that the program listens on, and its $PORT. */
  readonly port: number | null;
  readonly user: string | null;
  /** Kith passes connections on to a program that listens only on localhost. */
  readonly loopback: boolean | null;
  /** The dynos may run as root, if the image or `user` asks for it. */
  readonly root: boolean;
  /** Absent if there are none. */
  readonly privileges?: readonly Privilege[];
  /** Only after a change that has opened a way in. */
  readonly warnings?: readonly string[];
  /** Only after a change that replaces the dynos. */
  readonly restarts?: true;
  /** The settings that have no effect, and why. Absent if there are none. */
  readonly notes?: readonly string[];
  readonly cap_drop: readonly string[] | null;
  /** An empty list removes the image's entrypoint. */
  readonly entrypoint: readonly string[] | null;
  readonly working_dir: string | null;
  readonly hostname: string | null;
  readonly domainname: string | null;
  /** Entries for /etc/hosts, as `NAME:ADDRESS`. The address may be `host-gateway`. */
  readonly extra_hosts: readonly string[] | null;
  /** No daily restart, slow start or failing command check stops a dyno, and root has two more capabilities. */
  readonly docker_defaults: boolean | null;
  /** The dynos have only a loopback interface. */
  readonly offline: boolean | null;
  /** Whether a sidecar waits for its lender's tunnel. */
  readonly tunnel: boolean | null;
  /** If false, the image's program is process 1. */
  readonly init: boolean | null;
  readonly stop_signal: string | null;
  /** In seconds. */
  readonly stop_timeout: number | null;
  /** In seconds. */
  readonly boot_timeout: number | null;
  /** `boot_timeout` holds the value that Compose writes when the file sets none, so it limits nothing. */
  readonly boot_fallback: boolean;
  /** If false, a Basic dyno has only the four limits below. Each of them implies that. */
  readonly sized: boolean | null;
  readonly memory_mib: number | null;
  readonly reserved_mib: number | null;
  readonly cpus: number | null;
  /** Processes and threads. */
  readonly pids: number | null;
  readonly shm_mib: number | null;
  readonly files: readonly (FileAccess & { readonly path: string; readonly bytes: number })[];
};

/** Files by path, with their content in base64. An update accepts the same shape. */
export type ContainerFiles = Readonly<Record<string, FileAccess & { readonly content: string }>>;

/** The ledger's name for each setting of the API. */
export const SETTING_NAMES = {
  port: 'port',
  loopback: 'isLoopback',
  user: 'user',
  cap_drop: 'capDrop',
  entrypoint: 'entrypoint',
  working_dir: 'workingDir',
  hostname: 'hostname',
  domainname: 'domainname',
  extra_hosts: 'extraHosts',
  docker_defaults: 'hasDockerDefaults',
  offline: 'isOffline',
  tunnel: 'needsTunnel',
  init: 'hasInit',
  stop_signal: 'stopSignal',
  stop_timeout: 'stopSeconds',
  boot_timeout: 'bootSeconds',
  sized: 'isSized',
  memory_mib: 'memoryMiB',
  reserved_mib: 'reservedMiB',
  cpus: 'cpus',
  pids: 'pids',
  shm_mib: 'shmMiB',
} as const satisfies Partial<Record<keyof ContainerResource, keyof ContainerSettings>>;

export function containerResource(app: App, type: ProcessType): ContainerResource {
  const container = app.containers.get(type);
  const settings = Object.fromEntries(
    Object.entries(SETTING_NAMES).map(([field, name]) => [field, container?.settings[name] ?? null]),
  ) as Pick<ContainerResource, keyof typeof SETTING_NAMES>;
  return {
    app: { id: app.id, name: app.name },
    type,
    root: container?.mayBeRoot ?? false,
    ...(container?.privileges && { privileges: container.privileges }),
    ...settings,
    boot_fallback: hasBootFallback(container?.settings, app.group !== null),
    files: [...(container?.files ?? [])].map(([path, { bytes, mode, uid, gid }]) => ({
      path,
      bytes,
      mode,
      uid,
      gid,
    })),
  };
}
