import type { UnsentFact } from '../../src/facts.ts';
import type { PeerId } from '../../src/ids.ts';
import type { Mesh } from '../../src/interfaces/mesh.ts';
import type { PeerMessage } from '../../src/peer/messages.ts';
import { MESSAGE_BYTES_MAX } from '../hosts/mesh/control.ts';
import type { PeerLoop } from './peer-loop.ts';
import { encodeMessage } from './wire.ts';

/** Sends a message to these peers, and reports each failure other than a missing link, which membership handles. */
export function sendMessage(
  loop: Pick<PeerLoop, 'dispatch'>,
  mesh: Pick<Mesh, 'send' | 'isConnected'>,
  peers: readonly PeerId[],
  message: PeerMessage,
): void {
  const report = (to: PeerId, reason: UnsentFact['reason'], bytes: number): void => {
    // The loop is in the middle of a step, and a link that is closing still counts as connected.
    setImmediate(() => {
      if (mesh.isConnected(to))
        loop.dispatch({ tag: 'unsent', fact: { to, kind: message.t, reason, bytes } });
    });
  };
  let frame: Uint8Array;
  try {
    frame = encodeMessage(message);
  } catch (error) {
    for (const to of peers) report(to, 'invalid', 0);
    throw error;
  }
  const reason = frame.length > MESSAGE_BYTES_MAX ? 'too_large' : 'queue_full';
  for (const to of peers) if (!mesh.send(to, frame) && mesh.isConnected(to)) report(to, reason, frame.length);
}
