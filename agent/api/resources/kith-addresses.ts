import { addressResource, type AddressResource } from '../../../src/api/addresses/address.ts';
import { addressEndpoints } from '../../../src/api/endpoints/kith-addresses.ts';
import { peerRef } from '../../../src/api/peer-names.ts';
import { PlatformError } from '../../../src/errors.ts';
import { factOn } from '../../../src/network/floating/holders.ts';
import { mustBeFree } from '../../../src/network/floating/must-be-free.ts';
import { parseFloatingAddress } from '../../../src/network/floating/parse-address.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { FloatingAddress } from '../../../src/ledger/addresses/address-types.ts';
import { created, ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';

/** How long a response waits for the hosts to follow the change. It then shows the state so far. */
const SETTLE_MS = 6_000;

export const addressRoutes = [
  route(addressEndpoints.list, (request) =>
    ok([...request.view().addresses.values()].map((floating) => present(request, floating))),
  ),
  route(addressEndpoints.add, (request, { address, app }) => add(request, address, app ?? null)),
  route(addressEndpoints.remove, remove),
];

async function add(
  request: ApiRequest,
  text: string,
  appName: string | null,
): Promise<Reply<AddressResource>> {
  const { localPeer, closing } = request.api;
  const address = parseFloatingAddress(text);
  const app = appName === null ? null : request.appNamed(appName, 'manage').id;
  if (!request.view().addresses.has(address)) await mustBeUsable(localPeer, address);
  await request.command({ type: 'address.set', address, follows: app, isSet: true });
  const isSettled = (): boolean => {
    const { state, unable } = present(request, { address, app });
    return state === 'held' && unable.every(({ obstacle }) => obstacle !== 'unchecked');
  };
  await localPeer.when(isSettled, { withinMs: SETTLE_MS, signal: closing });
  return created(present(request, { address, app }));
}

async function mustBeUsable(localPeer: LocalPeer, address: string): Promise<void> {
  const nameOf = (peer: PeerId): string => peerRef(localPeer.view(), peer).name;
  // A host that is off does not answer at its address, but will want it back.
  const owner = localPeer.peers().find(({ facts }) => facts?.hosts.includes(address) === true);
  if (owner !== undefined) {
    throw new PlatformError(
      'invalid_params',
      `Cannot add ${address}: it belongs to the host "${nameOf(owner.peer)}"`,
      {
        hint: "Choose an unused address outside your DHCP server's range",
      },
    );
  }
  const checks = await localPeer.checkAddress(address);
  // A retry of this request may have added it meanwhile.
  if (localPeer.view().addresses.has(address)) return;
  const unheard = localPeer.peers().filter(({ peer }) => checks.every((check) => check.peer !== peer));
  mustBeFree(
    address,
    checks,
    nameOf,
    unheard.map(({ peer }) => nameOf(peer)),
  );
}

async function remove(request: ApiRequest): Promise<Reply<AddressResource>> {
  const { localPeer, closing } = request.api;
  const address = parseFloatingAddress(request.param('address'));
  const before = present(request, request.view().addresses.get(address) ?? { address, app: null });
  // The response could not leave through an address that is gone.
  const isOurWay = request.message.socket.localAddress?.replace(/^::ffff:/, '') === address;
  const command = { type: 'address.set', address, follows: null, isSet: false } as const;
  if (isOurWay && request.view().addresses.has(address)) {
    throw new PlatformError('conflict', `Cannot remove ${address} through a connection to that address`, {
      hint: 'Run this on a host, or first `kith login` to an address that `kith peers` shows',
    });
  }
  await request.command(command);
  const isGone = (): boolean =>
    localPeer
      .peers()
      .every(({ verdict, facts }) => verdict !== 'alive' || facts === null || !factOn(facts, address));
  await localPeer.when(isGone, { withinMs: SETTLE_MS, signal: closing });
  return ok(before);
}

function present(request: ApiRequest, floating: FloatingAddress): AddressResource {
  return addressResource(request.view(), request.peers(), floating);
}
