import type { PeerId } from '../../../src/ids.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import type { View } from '../../../src/ledger/view.ts';
import type { Alarm } from '../../../src/monitoring/notifications/alarm.ts';
import { alarmsIn } from '../../../src/monitoring/problems/alarms.ts';
import type { OwnSight } from '../../../src/monitoring/problems/sight.ts';

/** What a peer sees of a quiet cluster with this ledger and these peers. */
export function sightOf(view: View, statuses: readonly PeerStatus[], more: Partial<OwnSight> = {}): OwnSight {
  return {
    self: 'nobody' as PeerId,
    view,
    statuses,
    unplaced: [],
    twins: { pairs: [], copyOf: null },
    servers: [],
    runsOf: () => [],
    hostDomain: null,
    errorRates: new Map(),
    now: 0,
    ...more,
  };
}

export function alarmsAbout(topics: RegExp, sight: OwnSight): readonly Alarm[] {
  return alarmsIn(sight, null).filter(({ subject }) => topics.test(subject));
}
