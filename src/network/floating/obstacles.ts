import type { AddressObstacle } from '../../interfaces/address-holder.ts';

export type Obstacle = AddressObstacle | 'router-down' | 'failed' | 'stopping';

/** Why a host cannot hold an address. Each text follows the host's name. */
const TEXTS: Readonly<Record<Obstacle, string>> = {
  'other-network': 'is not connected to that network',
  reserved: "has it as its own address, or as its network's first or broadcast address",
  'cut-off': 'reaches no other device on that network',
  'no-helper': 'lacks the network helper',
  'old-helper': 'has an outdated network helper',
  'helper-failed': 'has a network helper that fails',
  'not-listening': 'would not listen on it, because of its setting --host',
  'router-down': 'has a router that does not respond',
  failed: 'has just lost it, or failed to add it',
  stopping: 'is stopping',
};

export function obstacleText(obstacle: string): string {
  return Object.hasOwn(TEXTS, obstacle) ? TEXTS[obstacle as Obstacle] : `reports "${obstacle}"`;
}

/** What an admin can do on that host. Null if the obstacle passes by itself, or is no fault. */
export function obstacleHint(obstacle: string): string | null {
  if (obstacle === 'no-helper' || obstacle === 'old-helper')
    return 'Install this version of Kith on that host: its Debian package, or `sudo kith service:install` from its npm package';
  if (obstacle === 'not-listening')
    return 'Start its agent without --host, so that it listens on all addresses';
  if (obstacle === 'cut-off') return "Check that host's cable or Wi-Fi";
  if (obstacle === 'reserved') return 'Give that host another address, outside the floating ones';
  const isFault = ['helper-failed', 'router-down', 'failed'].includes(obstacle);
  return isFault ? "See the log of that host's agent" : null;
}
