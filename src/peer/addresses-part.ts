/*
 * Tracks where members can be reached. When a host's address changes:
 *
 * 1. `agent/boot/network/own-addresses.ts` notices. It checks the interfaces every second and whenever a link comes up.
 *    `agent/boot/config/addresses.ts` selects the addresses to announce, unless settings override them
 *    (`agent/boot/config/advertise.ts`).
 * 2. The state machine gets an `addresses` event and publishes them in its facts, as `hosts` and
 *    `addrs`. `agent/boot/network/tls.ts` issues a new certificate for the API.
 * 3. The mesh drops links from the old address (`agent/hosts/mesh/local-address.ts`), repeats its multicast DNS query
 *    (`agent/hosts/mesh/discovery.ts`) and dials all disconnected members, trying their addresses in parallel
 *    (`agent/hosts/mesh/answering.ts`).
 * 4. Other peers put the new address ahead of the old ones (`src/peer/address-book.ts`). The address book is stored on
 *    disk, so that hosts find each other after a power cut.
 * 5. `src/peer/routes/reach.ts` gives the router all of the peer's usable addresses, starting with that of the working link.
 */

import type { PeerFacts } from '../facts.ts';
import type { PeerId } from '../ids.ts';
import { multiaddrOfPlace, placeOfMultiaddr, parsePlace } from '../place.ts';
import type { LinkEnd } from '../interfaces/mesh.ts';
import { addressRecords, type KnownAddress, withAnnounced, withWorked } from './address-book.ts';
import { pushMembers } from './membership-part.ts';
import { isUsable, routerPortOf } from './routes/reach.ts';
import { withEntry, withoutEntry, type Work } from './work.ts';
import { noteFormat } from './floor-part.ts';

/** The minimum interval between updates of a working address's date, since each update is a disk write. */
const DATE_EVERY_MS = 3_600_000;
/** After a power cut, every link brings a new date. They share one write. */
const DATES_WAIT_MS = 2_000;

/** Saves a peer's announced addresses and format, so that we still know them after a restart. */
export function noteAnnounced(work: Work, { peer, addrs, format }: PeerFacts): void {
  const port = parsePlace(addrs.proxy)?.port ?? 0;
  if (port !== routerPortOf(work.state, peer)) {
    work.state.routerPorts = { ...work.state.routerPorts, [peer]: port };
    work.state.saveDatesAt = work.now.mono;
  }
  noteFormat(work, peer, format);
  const known = work.state.addresses.get(peer) ?? [];
  const announced = addrs.mesh.filter((addr) => isUsable(work.state, peer, placeOfMultiaddr(addr)?.host));
  remember(work, peer, withAnnounced(known, announced));
}

/** Records the remote end of a direct link, even if the member announces other addresses. `end` is null if relayed. */
export function noteLinkEnd(work: Work, peer: PeerId, end: LinkEnd | null): void {
  const { state, now } = work;
  // A floating address leads to another host after the next takeover.
  if (end === null || state.fold.view.addresses.has(end.host)) {
    // The previous address may belong to another host by now.
    if (state.linkEnds.has(peer)) state.linkEnds = withoutEntry(state.linkEnds, peer);
    return;
  }
  state.linkEnds = withEntry(state.linkEnds, peer, end);
  const known = state.addresses.get(peer) ?? [];
  const addr =
    end.port === null
      ? known.find((one) => placeOfMultiaddr(one.addr)?.host === end.host)?.addr
      : multiaddrOfPlace({ host: end.host, port: end.port });
  if (addr !== undefined) remember(work, peer, withWorked(known, addr, now.wall));
}

function remember(work: Work, peer: PeerId, next: readonly KnownAddress[]): void {
  const { state } = work;
  const known = state.addresses.get(peer) ?? [];
  const isKnown =
    next.length === known.length &&
    next.every(
      ({ addr, workedAt }, i) =>
        addr === known[i]?.addr && Math.abs(workedAt - known[i].workedAt) < DATE_EVERY_MS,
    );
  if (isKnown) return;
  state.addresses = withEntry(state.addresses, peer, next);
  if (next.length === known.length && next.every(({ addr }, i) => addr === known[i]?.addr)) {
    state.saveDatesAt ??= work.now.mono + DATES_WAIT_MS;
    return;
  }
  save(work);
  pushMembers(work);
}

/** Needs no timer, since anti-entropy wakes the peer every few seconds. */
export function saveDatesIfDue(work: Work): void {
  if (work.now.mono >= (work.state.saveDatesAt ?? Infinity)) save(work);
}

function save({ state, effects }: Work): void {
  state.saveDatesAt = null;
  effects.push({
    tag: 'persist',
    ops: [],
    records: {
      ...addressRecords(state.addresses),
      formats: state.formats,
      'router-ports': state.routerPorts,
    },
  });
}
