import { z } from 'zod';
import { isCapability } from '../../ledger/containers/capabilities.ts';
import { CPUS_MAX, CPUS_MIN, MEMORY_MIB_MAX, MEMORY_MIB_MIN, PIDS_MAX } from '../../lib/limits/own-limits.ts';
import { isPlainPath, isReservedPath } from '../../lib/limits/mount-paths.ts';
import { FILE_BYTES_MAX } from '../../ledger/containers/container-types.ts';
import { get, json, patch } from '../endpoint.ts';
import { privilege } from '../../ledger/containers/privileges.ts';
import type { ContainerFiles, ContainerResource } from '../dynos/container.ts';
import { EXTRA_HOSTS_MAX, isExtraHost } from '../../ledger/containers/extra-hosts.ts';

const SIGNAL = /^SIG(HUP|INT|QUIT|ABRT|KILL|USR[12]|ALRM|TERM|WINCH|PWR|RTMIN(\+([1-9]|1[0-5]))?)$/;
const word = z
  .string()
  .max(16_384)
  .refine((text) => !text.includes('\0'), 'must not contain NUL');
const hostname = z.string().regex(/^\w[\w.-]{0,62}$/, 'must be a hostname of up to 63 characters');
const id = z
  .int()
  .min(0)
  .max(2 ** 31 - 1);

const file = z.object({
  /** In base64. */
  content: z.base64().max(4 * Math.ceil(FILE_BYTES_MAX / 3), `is limited to ${FILE_BYTES_MAX / 1024} KiB`),
  /** By default, the file belongs to root and everyone in the container may read it. */
  mode: z.int().min(0).max(0o777).optional(),
  uid: id.optional(),
  gid: id.optional(),
});

const files = z.record(z.string().max(1_024), file.nullable()).check(({ value, issues }) => {
  for (const path of Object.keys(value)) {
    if (isPlainPath(path) && !isReservedPath(path, 'image')) continue;
    const fault = isPlainPath(path) ? 'reserved for the system' : 'not a normalized absolute path';
    issues.push({ code: 'custom', input: path, message: `${JSON.stringify(path)} is ${fault}` });
  }
});

/** An absent field stays as it is, and null restores the default. `ContainerResource` describes the fields. */
export const containerChange = z.object({
  port: z.int().min(1).max(65_535).nullish(),
  loopback: z.boolean().nullish(),
  user: z
    .string()
    .regex(/^\w[\w.-]{0,63}(:\w[\w.-]{0,63})?$/, 'must be USER or USER:GROUP')
    .nullish(),
  root: z.boolean().nullish(),
  cap_drop: z.array(z.string().refine(isCapability, 'must be a capability such as CHOWN')).max(64).nullish(),
  /** Replaces the whole list. */
  privileges: z.array(privilege).max(200).optional(),
  entrypoint: z.array(word).max(100).nullish(),
  working_dir: z
    .string()
    .max(1_024)
    .regex(/^\/\P{Cc}*$/u, 'must be an absolute path')
    .nullish(),
  hostname: hostname.nullish(),
  domainname: hostname.nullish(),
  extra_hosts: z
    .array(z.string().refine(isExtraHost, 'must be NAME:ADDRESS, such as nas:192.168.1.5'))
    .max(EXTRA_HOSTS_MAX)
    .nullish(),
  docker_defaults: z.boolean().nullish(),
  offline: z.boolean().nullish(),
  tunnel: z.boolean().nullish(),
  init: z.boolean().nullish(),
  stop_signal: z.string().regex(SIGNAL, 'must be a signal such as SIGINT').nullish(),
  stop_timeout: z.int().min(1).max(3_600).nullish(),
  boot_timeout: z.int().min(1).max(3_600).nullish(),
  /** Counts only together with `boot_timeout`. */
  boot_fallback: z.boolean().optional(),
  sized: z.boolean().nullish(),
  memory_mib: z.int().min(MEMORY_MIB_MIN).max(MEMORY_MIB_MAX).nullish(),
  reserved_mib: z.int().min(MEMORY_MIB_MIN).max(MEMORY_MIB_MAX).nullish(),
  cpus: z.number().min(CPUS_MIN).max(CPUS_MAX).nullish(),
  pids: z.int().min(1).max(PIDS_MAX).nullish(),
  shm_mib: z.int().min(1).max(65_536).nullish(),
  /** By path in the container. Null removes a file, and files that are not listed stay. */
  files: files.optional(),
});

export type ContainerChange = z.infer<typeof containerChange>;

/** How a process type runs its image. Settings may precede the app's first release, and only the timeouts affect slugs. */
export const containerEndpoints = {
  list: get('/kith/apps/:app/containers', {
    title: "List an app's container settings",
    needs: 'view',
    result: json<readonly ContainerResource[]>(),
  }),
  info: get('/kith/apps/:app/containers/:type', {
    title: 'Show the container settings of a process type',
    needs: 'view',
    result: json<ContainerResource>(),
  }),
  /** Only an admin may turn `root` on. A request that changes nothing replaces no dynos. */
  update: patch('/kith/apps/:app/containers/:type', {
    title: 'Change the container settings of a process type',
    needs: 'deploy',
    isProtected: true,
    body: containerChange,
    result: json<ContainerResource>(),
  }),
  /** Responds with `ContainerFiles`. */
  files: get('/kith/apps/:app/containers/:type/files', {
    title: 'Read the files that a process type mounts',
    needs: 'deploy',
    isProtected: true,
    result: json<ContainerFiles>(),
  }),
};
