import { PlatformError } from '../../errors.ts';
import type { PeerId } from '../../ids.ts';
import type { View } from '../../ledger/view.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { mustFindPeer, type PeerResource } from './peer.ts';

/** The host that a report of a theft names. It may have been removed already, and another may have its name by now. */
export function mustFindStolen(
  view: View,
  peers: readonly PeerResource[],
  asked: { readonly peer: string; readonly force: boolean },
): PeerId {
  const named = [...view.members.values()].filter(
    ({ peer, name }) => asked.peer === peer || asked.peer === name,
  );
  if (named.length > 1) {
    const choices = named.map(
      ({ peer, state, since }) =>
        `${peer} (${state === 'member' ? 'joined' : 'removed'} ${isoTime(since.ms)})`,
    );
    throw new PlatformError('invalid_params', `${named.length} hosts have had the name "${asked.peer}"`, {
      hint: `Specify the stolen one by id: ${choices.join(', ')}`,
    });
  }
  if (named[0]?.state === 'removed') return named[0].peer;
  const { id, name, self, state, volumes } = mustFindPeer(peers, asked.peer);
  if (self) {
    throw new PlatformError('invalid_params', `Cannot remove "${name}": a host cannot remove itself`, {
      hint: 'Send the request to another host',
    });
  }
  if (state === 'alive' && volumes.length > 0 && !asked.force) {
    throw new PlatformError('conflict', `Cannot remove "${name}": it is alive, and has volumes`, {
      hint: 'If this is the right host, add --force. Data that has no copy or backup is then lost',
    });
  }
  return id as PeerId;
}
