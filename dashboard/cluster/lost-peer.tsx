import type { VNode } from 'preact';
import type { PeerResource } from '../../src/api/hosts/peer.ts';
import { namesOf } from '../lib/format.ts';
import { Notice } from '../parts/notice.tsx';

/** Replaces the problems while the peer that serves this page does not respond. */
export function LostPeer({ peers }: { readonly peers: readonly PeerResource[] }): VNode {
  const others = peers.filter(
    ({ self, state, addresses }) => !self && state === 'alive' && addresses.api !== null,
  );
  return (
    <div role="alert">
      <Notice
        tone="error"
        message={`${namesOf(peers.filter(({ self }) => self))} is not responding`}
        hint="This page shows the last known state, and reconnects automatically."
      >
        <p class="row">
          {others.map(({ name, addresses }) => (
            <a href={`${location.protocol}//${addresses.api}/${location.hash}`}>Continue on {name}</a>
          ))}
        </p>
      </Notice>
    </div>
  );
}
