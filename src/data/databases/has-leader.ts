import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';

/** Whether the volume has roles, and its primary is open to clients. */
export function hasLeader(app: App, { roles }: Volume, peers: readonly PeerStatus[]): boolean {
  const { verdict, facts = null } = peers.find(({ peer }) => peer === roles?.primary.peer) ?? {};
  if (verdict !== 'alive' || facts === null) return false;
  const dynos = dynosByApp(facts).get(app.id) ?? [];
  return dynos.some(
    ({ phase, replica }) => phase === 'up' && replica?.isOpen === true && replica.epoch === roles?.epoch,
  );
}
