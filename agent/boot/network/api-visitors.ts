import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { Origins } from '../../network/router/gate/origins.ts';
import type { AgentContext } from '../context.ts';

/** Tells whether the API answers a client. Without `--public-api`, it answers those at home, and the other hosts. */
export function apiVisitors({
  config,
  localPeer,
}: AgentContext & { readonly localPeer: LocalPeer }): (address: string) => boolean {
  if (config.isApiPublic) return () => true;
  const origins = new Origins(config.home === null ? {} : { home: config.home }, []);
  return (address) =>
    origins.isHome(address) || localPeer.peers().some(({ facts }) => facts?.hosts.includes(address) === true);
}
