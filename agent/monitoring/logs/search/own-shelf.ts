import type { AppId, PeerId } from '../../../../src/ids.ts';
import type { LogQuery } from '../../../../src/monitoring/logs/query.ts';
import type { RingStore } from '../ring-store.ts';
import { ringShelf, type Shelf } from './shelf.ts';

export async function ownShelf(rings: RingStore, peer: PeerId, app: AppId, _query: LogQuery): Promise<Shelf> {
  const latest = rings.ring(app)?.after(-1) ?? [];
  return ringShelf(peer, latest, (latest[0]?.seq ?? 1) > 1 ? 'space' : undefined);
}
