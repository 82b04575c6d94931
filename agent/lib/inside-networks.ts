import { networkInterfaces } from 'node:os';

/**
 * Interface names of host-internal networks: Docker, Podman, Kubernetes plugins, LXC, Incus, libvirt and Kith's
 * `kith0`. Their addresses are the same on every host and unreachable from outside. Bridges to real networks have other
 * names, such as `br0` or `br-lan`.
 */
const INSIDE = [
  /^kith\d/,
  /^docker\d/,
  /^docker_gwbridge$/,
  /^br-[0-9a-f]{12}$/,
  /^veth/,
  /^podman\d/,
  /^cni/,
  /^flannel/,
  /^cali/,
  /^vxlan(-v6)?\.calico$/,
  /^cilium_/,
  /^lxcbr\d/,
  /^lxdbr\d/,
  /^incusbr\d/,
  /^virbr\d/,
  /^vnet\d/,
];

/** Whether an interface of this name belongs to a network inside this host. */
export function isInside(name: string): boolean {
  return INSIDE.some((pattern) => pattern.test(name));
}

/** Whether this host has an address on an external network. Link-local addresses do not count: they need no router. */
export function isOnline(interfaces: ReturnType<typeof networkInterfaces> = networkInterfaces()): boolean {
  return Object.entries(interfaces).some(
    ([name, addresses]) =>
      !isInside(name) &&
      addresses?.some(({ internal, address }) => !internal && !/^(fe80:|169\.254\.)/.test(address)) === true,
  );
}
