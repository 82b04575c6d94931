import type { CircuitRelayService } from '@libp2p/circuit-relay-v2';
import type { Libp2p } from '@libp2p/interface';
import type { GossipSub } from '@libp2p/gossipsub';
import { identify, type Identify } from '@libp2p/identify';
import { yamux } from '@libp2p/yamux';
import { multiaddr } from '@multiformats/multiaddr';
import { createLibp2p } from 'libp2p';
import { messageOf, PlatformError } from '../../../src/errors.ts';
import { Allowances } from './allowances.ts';
import type { Circuit } from './circuit.ts';
import { PATIENCE } from './dialer.ts';
import type { Discovery } from './discovery.ts';
import type { Gate } from './gate.ts';
import { tunedGossipsub } from './gossip-tuning.ts';
import type { Identity } from './identity.ts';
import { STREAMS_MAX } from './protocols.ts';
import { SILENT_LOGGER } from './silent-logger.ts';
import { WIDE_WINDOW_BYTES } from './stream-window.ts';
import { tcpTransport } from './tcp-transport.ts';
import { nativeTls } from './tls.ts';

export type Libp2pNode = Libp2p<{
  identify: Identify;
  relay: CircuitRelayService;
  pubsub: GossipSub;
}>;

export type Libp2pNodeOptions = {
  readonly identity: Identity;
  readonly gate: Gate;
  readonly circuit: Circuit;
  readonly listen: readonly string[];
  /** Returns the multiaddrs to advertise, which can change at any time. Null advertises the listen addresses. */
  readonly announced: () => readonly string[] | null;
  readonly discovery: Discovery | null;
};

/**
 * Identify is not urgent, and a failure only causes a retry, so wait for a peer that is busy with many new connections.
 */
const IDENTIFY_MS = 15_000;

/** yamux widens no window until a ping has measured the round trip. It sends the first one at once. */
const ROUND_TRIP_EVERY_MS = 3_600_000;

/** Starts libp2p, overriding the defaults that do not suit Kith. */
export async function startLibp2pNode({
  identity,
  gate,
  circuit,
  listen,
  announced,
  discovery,
}: Libp2pNodeOptions): Promise<Libp2pNode> {
  const tls = await nativeTls(identity);
  const allowances = new Allowances(gate);
  const muxer = yamux({
    keepAliveInterval: ROUND_TRIP_EVERY_MS,
    maxInboundStreams: STREAMS_MAX,
    maxOutboundStreams: STREAMS_MAX,
    streamOptions: { maxStreamWindowSize: WIDE_WINDOW_BYTES },
  });
  try {
    return await createLibp2p({
      privateKey: identity.privateKey,
      nodeInfo: { name: 'kith', version: '1', userAgent: 'kith/1' },
      ...(process.env['DEBUG'] === undefined && { logger: SILENT_LOGGER }),
      addresses: {
        listen: [...listen],
        announceFilter: (addrs) =>
          announced()?.map((addr) => multiaddr(`${addr}/p2p/${identity.self}`)) ?? addrs,
      },
      // links.ts detects dead connections. Disable the 2 min socket timeout and the connection monitor, whose pings
      // would be 95% of an idle peer's traffic.
      transports: [
        tcpTransport({ inboundSocketInactivityTimeout: 0, outboundSocketInactivityTimeout: 0 }),
        (components) => circuit.createTransport(components),
      ],
      connectionMonitor: { enabled: false },
      connectionEncrypters: [(components) => allowances.guardEncrypter(tls(components))],
      streamMuxers: [() => allowances.guardMuxer(muxer())],
      connectionGater: {
        ...gate.connectionGater(),
        denyInboundConnection: (connection) => {
          allowances.open(connection);
          return false;
        },
      },
      connectionManager: {
        maxConnections: 1024,
        // Per IP per second (default 5). Many peers may share a NAT and all reconnect after a power cut.
        inboundConnectionThreshold: 200,
        maxIncomingPendingConnections: 200,
        maxParallelDials: 64,
        // Upper bounds only: the dialer sets the timeout for each address.
        dialTimeout: PATIENCE.maxMs,
        addressDialTimeout: PATIENCE.maxMs,
        inboundUpgradeTimeout: PATIENCE.maxMs,
        // gossipsub opens streams sequentially, so one frozen peer delays all others for this long.
        outboundStreamProtocolNegotiationTimeout: 4_000,
        reconnectRetries: 0,
      },
      peerDiscovery: discovery === null ? [] : [discovery.service],
      services: {
        // `GossipWatch` runs identify on links only. Gossip streams then never open on a stranger's connection or on a
        // duplicate that is about to be closed.
        identify: (components) =>
          identify({
            runOnConnectionOpen: false,
            maxInboundStreams: 64,
            maxOutboundStreams: 64,
            timeout: IDENTIFY_MS,
          })(gate.guardComponents(components)),
        relay: (components) => circuit.createServer(components),
        pubsub: (components) => tunedGossipsub()(gate.guardComponents(components)),
      },
    });
  } catch (cause) {
    throw new PlatformError('unavailable', `Cannot listen on "${listen.join('", "')}": ${reasonOf(cause)}`, {
      hint: 'Check whether another agent or program uses this port, or choose another address',
      cause,
    });
  }
}

function reasonOf(cause: unknown): string {
  if (cause instanceof AggregateError && cause.errors.length > 0) return reasonOf(cause.errors[0]);
  const text = messageOf(cause);
  // libp2p's message includes the error and stack trace for every address.
  return /Error: (listen E.*)/.exec(text)?.[1] ?? text;
}
