import type { PeerResource } from '../../../../../src/api/hosts/peer.ts';
import { gpusNeeded } from '../../../../../src/dynos/placement/host-needs.ts';
import { CliError } from '../../../line/cli-error.ts';
import type { Comparison } from './change.ts';
import { wantsDevices } from '../plan/devices.ts';

/** The name of the host for a service's volumes and devices. A service stays where it already has either. */
export function hostOf({ service, storage, options, peers, image }: Comparison): string {
  const { stored } = storage;
  if (service.peer !== null && stored !== null && stored !== service.peer) {
    throw new CliError(`The volumes of "${service.app}" are on ${stored}, not on ${service.peer}`, {
      hint: 'Move them first: see `kith help volumes:move`',
    });
  }
  const asked = storage.pinned ?? options.peer;
  // A new volume must not land on a host that cannot run the deployed image.
  const fitting = peers.filter(
    ({ arch, gpus = 0 }) =>
      asked !== undefined || ((image === null || arch === image.arch) && gpus >= gpusNeeded(service)),
  );
  return (
    stored ??
    dockerHost(fitting.length > 0 && !wantsDevices(service) ? fitting : peers, asked, wantsDevices(service))
  );
}

export function dockerHost(
  peers: readonly PeerResource[],
  asked: string | undefined,
  hasDevices: boolean,
): string {
  const hosts = peers.filter(
    ({ runtime, state }) => runtime === 'docker' && (state === 'alive' || state === 'unreachable'),
  );
  if (hosts.length === 0)
    throw new CliError('No running host has a Docker Engine, which images require', {
      hint: 'A new cluster may still be building its stack. See `kith doctor`',
    });
  const hint = `Choose one with --peer: ${hosts.map(({ name }) => name).join(', ')}`;
  if (asked === undefined && hasDevices && hosts.length > 1)
    throw new CliError('Kith cannot tell which host has the devices', { hint });
  const rank = ({ draining, state, self }: PeerResource): number =>
    draining || state !== 'alive' ? 2 : Number(!self);
  const found = hosts
    .toSorted((a, b) => rank(a) - rank(b))
    .find(({ name, id }) => [undefined, name, id].includes(asked));
  if (found !== undefined) return found.name;
  throw new CliError(`"${asked}" is not a running host with a Docker Engine`, { hint });
}
