import type { DynoFact } from '../../facts.ts';
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { dynosByApp } from './dynos-by-app.ts';

export type LiveDyno = DynoFact & { readonly peer: PeerId };

/** The app's dynos on the hosts that answer now, in any phase. */
export function liveDynos({ id }: App, peers: readonly PeerStatus[]): readonly LiveDyno[] {
  return peers.flatMap(({ peer, verdict, facts }) =>
    (verdict === 'alive' && facts !== null ? (dynosByApp(facts).get(id) ?? []) : []).map((dyno) => ({
      ...dyno,
      peer,
    })),
  );
}
