import type { AppId, ProcessType } from '../../ids.ts';
import type { Sealed } from '../values.ts';
import type { Privilege } from './privileges.ts';

/** In base64 and sealed, a file must fit into one op, and a type's files into one request. */
export const FILE_BYTES_MAX = 128 * 1024;
export const FILES_BYTES_MAX = 512 * 1024;
export const FILES_MAX = 50;

/** How a process type runs its image. Absent fields have the defaults in docs/dynos/containers.md. */
export type ContainerSettings = {
  readonly port?: number;
  /** `port` applies to a slug too. One that was set for an image, or before format 23, must not start to have an effect. */
  readonly isPortForSlug?: boolean;
  /** The program listens only on localhost, and Kith passes connections on to it. */
  readonly isLoopback?: boolean;
  readonly user?: string;
  readonly capDrop?: readonly string[];
  readonly entrypoint?: readonly string[];
  readonly workingDir?: string;
  readonly hostname?: string;
  readonly domainname?: string;
  /** `NAME:ADDRESS` */
  readonly extraHosts?: readonly string[];
  /** The setting `docker_defaults`. See also `src/dynos/life/runs-as-in-docker.ts`. */
  readonly hasDockerDefaults?: boolean;
  readonly isOffline?: boolean;
  /** Overrides `tunnelRule` for a sidecar. */
  readonly needsTunnel?: boolean;
  /** A migration set `needsTunnel`, and not a user. See `spareSidecars`. */
  readonly isTunnelGuessed?: boolean;
  readonly hasInit?: boolean;
  readonly stopSignal?: string;
  readonly stopSeconds?: number;
  readonly bootSeconds?: number;
  /** A user chose `bootSeconds`, although it equals `BOOT_FALLBACK_SECONDS`. */
  readonly isBootChosen?: boolean;
  /** See `ownLimitsOf` for these five. */
  readonly isSized?: boolean;
  readonly memoryMiB?: number;
  readonly reservedMiB?: number;
  readonly cpus?: number;
  readonly pids?: number;
  readonly shmMiB?: number;
};

export type FileAccess = { readonly mode: number; readonly uid: number; readonly gid: number };

/** `content` is the sealed base64 of the file. */
export type ContainerFile = FileAccess & { readonly content: Sealed; readonly bytes: number };

export type Container = {
  readonly settings: ContainerSettings;
  readonly mayBeRoot: boolean;
  readonly privileges?: readonly Privilege[];
  readonly files: ReadonlyMap<string, ContainerFile>;
  /** Changes with every write to the other fields. */
  readonly version: string;
};

type About = { readonly app: AppId; readonly type: ProcessType };

export type ContainerBody =
  | (About & { readonly kind: 'container.set'; readonly settings: ContainerSettings })
  /** A separate op, so that a concurrent change of settings cannot restore a revoked permission. */
  | (About & { readonly kind: 'container.root'; readonly on: boolean })
  | (About & {
      readonly kind: 'container.privileges';
      readonly privileges: readonly Privilege[];
      /** Stands for `host_ports`. The stored list never has that kind. */
      readonly hasHostPorts?: true;
    })
  | (About & { readonly kind: 'container.file'; readonly path: string; readonly file: ContainerFile | null });

/** Null removes a setting or a file. */
export type ContainerCommand = {
  readonly type: 'container.update';
  readonly app: AppId;
  readonly process: ProcessType;
  readonly settings: { readonly [Name in keyof ContainerSettings]?: ContainerSettings[Name] | null };
  readonly mayBeRoot?: boolean;
  /** Replaces the whole list. */
  readonly privileges?: readonly Privilege[];
  readonly files: Readonly<Record<string, ContainerFile | null>>;
};

/** The name that a file's content is sealed under. */
export function fileKey(path: string): string {
  return `container file ${path}`;
}
