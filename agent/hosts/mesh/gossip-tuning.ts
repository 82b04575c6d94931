import { gossipsub, StrictNoSign } from '@libp2p/gossipsub';

/**
 * Peers form a full mesh, so a publisher normally reaches them all directly. A small degree (D) is enough to fill the
 * gaps.
 */
const MESH = { D: 3, Dlo: 2, Dhi: 5, Dscore: 2, Dout: 1, Dlazy: 3 } as const;
/** Only grafts and repairs wait for a heartbeat. Messages go to subscribers immediately. */
const HEARTBEAT_MS = 5_000;
/** How many heartbeats a message stays cached, and for how many it is advertised to peers that may have missed it. */
const REMEMBERED = { mcacheLength: 3, mcacheGossip: 2 } as const;

/**
 * Configures gossipsub for a closed group. Peer scoring defends against strangers and would only harm members. With
 * more than ten peers on one IP (loopback or a NAT), the colocation penalty silently stops all delivery. The behaviour
 * penalty excludes a peer whose event loop was slow.
 */
export function tunedGossipsub(): ReturnType<typeof gossipsub> {
  return gossipsub({
    ...MESH,
    heartbeatInterval: HEARTBEAT_MS,
    ...REMEMBERED,
    globalSignaturePolicy: StrictNoSign, // We sign envelopes with node:crypto, which is three times faster.
    fallbackToFloodsub: false,
    floodPublish: true,
    batchPublish: true,
    allowPublishToZeroTopicPeers: true,
    ignoreDuplicatePublishError: true,
    tagMeshPeers: false,
    scoreParams: {
      IPColocationFactorWeight: 0,
      behaviourPenaltyWeight: 0,
      retainScore: 0,
      decayInterval: 60_000,
    },
    // Limits the memory spent on a frozen subscriber. An overflow resets the stream, and `GossipWatch` reopens it.
    maxOutboundBufferSize: 4 * 1024 * 1024,
    // Each app has a log topic. This limit is far above real needs and still harmless.
    maxTopicBytesPerPeer: 16 * 1024 * 1024,
    maxInboundStreams: 64,
    maxOutboundStreams: 64,
  });
}
