import type { SystemdHost } from './systemd-host.ts';

export type Lab = {
  /** Hosts see this folder as /files. */
  readonly dir: string;
  /** @param extra one more Debian package */
  readonly boot: (name: string, extra?: string) => Promise<SystemdHost>;
};
