import { expect, test } from 'vitest';
import { rejoinWith } from '../../agent/boot/joining/join.ts';
import { formatInvite } from '../../src/peer/invite-token.ts';
import { LedgerPeer } from '../api/ledger-peer.ts';

test('rejects joining a cluster that the peer already belongs to', async () => {
  const localPeer = new LedgerPeer();
  const cluster = localPeer.view().cluster ?? '';
  const token = formatInvite({ cluster, invite: 'i1', secret: 's', addrs: [], expiresAt: 0 });
  const parts = { localPeer, dir: { path: import.meta.dirname } } as unknown as Parameters<
    typeof rejoinWith
  >[1];
  await expect(rejoinWith(token, parts)).rejects.toThrow('is already a member of that cluster');
});
