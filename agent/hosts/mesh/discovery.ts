import type { PeerDiscovery, PeerInfo } from '@libp2p/interface';
import type { MulticastDNSComponents } from '@libp2p/mdns';

const QUERY_MS = 20_000;

/** Finds members by multicast DNS. */
export type Discovery = {
  /** Factory for the discovery service, which libp2p starts and stops. */
  readonly service: (components: MulticastDNSComponents) => PeerDiscovery;
  /** Calls the handler for every mDNS response. libp2p's event fires only once per peer and misses address changes. */
  onFound(handler: (peer: PeerInfo) => void): void;
  /** Joins the multicast group on the host's current networks and sends a query immediately. */
  restart(): Promise<void>;
};

type Startable = { start(): void | Promise<void>; stop(): void | Promise<void> };

export async function openDiscovery(serviceTag: string): Promise<Discovery> {
  const { mdns } = await import('@libp2p/mdns');
  const handlers: ((peer: PeerInfo) => void)[] = [];
  let running: (PeerDiscovery & Partial<Startable>) | null = null;
  return {
    service(components) {
      running = mdns({ serviceTag, interval: QUERY_MS })(components);
      running.addEventListener('peer', ({ detail }) => {
        for (const handler of handlers) handler(detail);
      });
      return running;
    },
    onFound: (handler) => void handlers.push(handler),
    async restart() {
      await running?.stop?.();
      await running?.start?.();
    },
  };
}
