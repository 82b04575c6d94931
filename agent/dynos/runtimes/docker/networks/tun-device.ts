import { existsSync } from 'node:fs';
import type { ContainerCreateOptions, HostConfig } from 'dockerode';

const TUN = '/dev/net/tun';

export function managesNetwork({ Privileged, CapAdd }: HostConfig): boolean {
  const names = (CapAdd ?? []) as readonly string[];
  return Privileged === true || names.some((name) => /^(CAP_)?(NET_ADMIN|ALL)$/.test(name));
}

/** Every host has this device, and it is useless without NET_ADMIN. So a VPN needs no pin, and can fail over. */
export function withTunDevice(options: ContainerCreateOptions): ContainerCreateOptions {
  const { HostConfig = {} } = options;
  if (!managesNetwork(HostConfig) || !existsSync(TUN)) return options;
  const others = ((HostConfig.Devices ?? []) as readonly { readonly PathInContainer: string }[]).filter(
    ({ PathInContainer }) => PathInContainer !== TUN,
  );
  const tun = { PathOnHost: TUN, PathInContainer: TUN, CgroupPermissions: 'rw' };
  return { ...options, HostConfig: { ...HostConfig, Devices: [...others, tun] } };
}
