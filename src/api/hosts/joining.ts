/** The error that an agent answers with while it copies the ledger. The progress follows the message's prefix. */
export const JOINING = { id: 'joining', prefix: 'This host is still joining its cluster: ' } as const;
import type { PeerResource } from './peer.ts';

/** An admitted host restarts its agent, which takes a while on an SD card. */
const JOIN_MS = 2 * 60_000;

/** Whether a host was just admitted and has not reported yet. The failure detector takes it for lost. */
export function isJoining(
  { state, version, since }: Pick<PeerResource, 'state' | 'version' | 'since'>,
  wallMs: number,
): boolean {
  return state !== 'alive' && version === null && Math.abs(wallMs - Date.parse(since)) < JOIN_MS;
}
