import type { ContainerCreateOptions } from 'dockerode';
import type { DynoSpec } from '../../../../../src/interfaces/runtime.ts';
import type { ContainerSettings } from '../../../../../src/ledger/containers/container-types.ts';
import { LABEL } from '../labels.ts';

const FILE = '/etc/hostname';
/** The kernel's limit. A name of this length has no room for the NUL. */
const CHARS_MAX = 64;

/**
 * A container takes its hostname from its network holder. The Engine's DNS would answer that name for the dynos of all
 * apps, and so hide a real `mail.example.com` from them. No query matches a name that ends with NUL, whereas programs
 * read the kernel's hostname only up to the NUL. Since 1.13, the Engine checks at most the length.
 */
export function namedHolder(
  holder: ContainerCreateOptions,
  { hostname, domainname }: ContainerSettings,
): ContainerCreateOptions {
  const inDomain = { ...holder, ...(domainname !== undefined && { Domainname: domainname }) };
  if (hostname === undefined) return inDomain;
  const names =
    domainname === undefined
      ? [hostname, hostname.replace(/\..*/, '')]
      : [`${hostname}.${domainname}`, hostname];
  return {
    ...inDomain,
    Hostname: `${hostname}\0`.slice(0, CHARS_MAX),
    Env: [`HOSTNAME=${hostname}`],
    Labels: { ...holder.Labels, [LABEL.ownNames]: [...new Set(names)].join(' ') },
  };
}

/** Replaces the Engine's variable and file, which would contain the NUL. */
export function withHostname(spec: DynoSpec, hostname: string | undefined): DynoSpec {
  const { container, env } = spec;
  if (container === undefined || hostname === undefined) return spec;
  const file = { path: FILE, content: Buffer.from(`${hostname}\n`), mode: 0o644, uid: 0, gid: 0 };
  const mounts = [...container.files, ...(container.privileges ?? [])];
  const isMounted = mounts.some((mount) => 'path' in mount && mount.path === FILE);
  return {
    ...spec,
    env: { HOSTNAME: hostname, ...env },
    container: isMounted ? container : { ...container, files: [...container.files, file] },
  };
}
