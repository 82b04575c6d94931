import { isOpen, mayReturnUnaided } from '../../../src/api/servers/plan-switch.ts';
import type { ServerStatus } from '../../../src/api/servers/status-types.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';

/** Longer than an automatic failover. */
const UNAIDED_MS = 15_000;

/** A server's status after any switch or failover that is under way. Forcing a promotion sooner would risk writes. */
export async function settledStatus(
  { localPeer, closing }: { readonly localPeer: LocalPeer; readonly closing: AbortSignal },
  look: () => ServerStatus,
): Promise<ServerStatus> {
  const isSettled = (): boolean => {
    const status = look();
    return isOpen(status) || !mayReturnUnaided(status);
  };
  await localPeer.when(isSettled, { withinMs: UNAIDED_MS, signal: closing });
  return look();
}
