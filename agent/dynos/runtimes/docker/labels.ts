import { createHash } from 'node:crypto';
import type { ContainerCreateOptions } from 'dockerode';
import { helperName } from '../../../lib/docker/helper-name.ts';
import { DYNO_LABEL } from '../../../lib/dyno-marks.ts';

/** Identifies a peer within an Engine by the real path of its data directory. */
export function peerHash(dir: string): string {
  return createHash('sha256').update(dir).digest('hex').slice(0, 16);
}

/**
 * Labels on everything that Kith creates in an Engine. Several peers and unrelated programs may share an Engine, so a
 * peer touches only objects labelled with its own hash.
 */
export const LABEL = {
  peer: 'kith.peer',
  /** `dyno`, `berth` (a network holder), or `image` (an image or a temporary helper container). */
  role: 'kith.role',
  dyno: DYNO_LABEL,
  app: 'kith.app',
  name: 'kith.name',
  /** JSON of `DynoSpec.labels`. */
  labels: 'kith.labels',
  /** $PORT of a web dyno. */
  port: 'kith.port',
  /** `DynoSpec.otherPorts`, with commas. */
  otherPorts: 'kith.other-ports',
  /** `yes` if stdio goes to a client instead of the log. */
  attached: 'kith.attached',
  /** Container id of the dyno's network holder. */
  networkHolder: 'kith.berth',
  /** `yes` on a network holder that guards a lease or has special settings. No other dyno may use it. */
  guard: 'kith.guard',
  /** On a network holder that joins another network: the dyno's address. Empty for an offline dyno. */
  guestAt: 'kith.guest-at',
  /** On a network holder with a link-local IPv6 address: the bridge. */
  linkLocalOn: 'kith.link-local-on',
  /** On a network holder: the names of its dyno for /etc/hosts. */
  ownNames: 'kith.own-names',
  /** On a network holder: further entries for /etc/hosts, as `NAME:ADDRESS` with spaces between them. */
  extraHosts: 'kith.extra-hosts',
  /** `yes` on the network holder of a dyno with the privilege `host_ports`. */
  hostPorts: 'kith.host-ports',
  /** On a network holder: JSON of the host's name servers when it was created. */
  resolver: 'kith.resolver',
  /** On a sidecar's network holder: the id of the dyno whose network it shares. */
  lender: 'kith.lender',
  /** `yes` on a dyno whose network is made for sidecars. */
  lends: 'kith.lends',
  /** The signal that stops a dyno through its main process. */
  stopSignal: 'kith.stop-signal',
  /** JSON of a dyno's host folders, as they were at its start. */
  folders: 'kith.folders',
  slug: 'kith.slug',
  /** `slug` or `image`. */
  format: 'kith.format',
  /** Blob ids of the layers under a slug's image. */
  layers: 'kith.layers',
  /** The blob of the stack under a slug's image. Empty if the host supplied the stack. */
  root: 'kith.root',
  /** Hash of an image's inputs. Images with the same value have the same files. */
  made: 'kith.made',
} as const;

/** Empties those of our labels that an image has, as after `docker commit` of a dyno. Its containers would inherit them. */
export function blankLabels(inherited: object): Record<string, string> {
  return Object.fromEntries(Object.values(LABEL).flatMap((name) => (name in inherited ? [[name, '']] : [])));
}

export type Role = 'dyno' | 'berth' | 'image';

export function ownedBy(peer: string, role: Role): Record<string, string> {
  return { [LABEL.peer]: peer, [LABEL.role]: role };
}

/** What all temporary containers have in common. Their role lets housekeeping remove one that is left behind. */
export function helperContainer(
  purpose: string,
  { image, peer }: { readonly image: string; readonly peer: string },
): ContainerCreateOptions {
  return { name: helperName(purpose), Image: image, Labels: ownedBy(peer, 'image') };
}

/** An Engine list filter that matches this peer's objects. */
export function ownFilter(peer: string): { label: string[] } {
  return { label: [`${LABEL.peer}=${peer}`] };
}
