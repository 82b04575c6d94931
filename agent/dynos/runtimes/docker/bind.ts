import type { MountSettings } from 'dockerode';

/** Mounts a path of the host into a container. */
export function bind(Source: string, Target: string, ReadOnly: boolean): MountSettings {
  return { Type: 'bind', Source, Target, ReadOnly };
}
