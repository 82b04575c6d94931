import { withEntries } from '../../lib/collections/bucket-map.ts';
import type { FoldOp } from '../fold-op.ts';
import { LayeredMap } from '../layered-map.ts';
import { ConvertedMap } from '../map-view.ts';
import { writtenBy, type Register, type Write } from '../register.ts';
import type { Domain } from './domain-types.ts';
import { certOfDomain, type CertsState } from './fold-cert.ts';

type Added = Pick<Domain, 'hostname' | 'domain' | 'addedBy'>;

/** An app's domains by hostname. No change to it costs more as the app gains domains. */
export type DomainsState = {
  /** The winning write of each is an addition. */
  readonly live: ReadonlyMap<string, Register<Added | null>>;
  /** Counts only for hostnames that `live` lacks. */
  readonly removedDomains: LayeredMap<string, Register<Added | null>>;
};

export function noDomains(): DomainsState {
  return { live: new Map(), removedDomains: LayeredMap.empty() };
}

export function domainWrites(
  { live, removedDomains }: DomainsState,
  hostname: string,
): Register<Added | null> | undefined {
  return live.get(hostname) ?? removedDomains.get(hostname);
}

export function applyDomain(
  state: DomainsState,
  op: FoldOp,
  hostname: string,
  added: Added | null,
): DomainsState {
  const writes = writtenBy(op, domainWrites(state, hostname), added);
  const isLive = writes[0]?.value !== null;
  return {
    live: withEntries(state.live, [[hostname, isLive ? writes : undefined]]),
    removedDomains: isLive ? state.removedDomains : state.removedDomains.with(new Map([[hostname, writes]])),
  };
}

export function toDomains({ live }: DomainsState, certs: CertsState): ReadonlyMap<string, Domain> {
  return new ConvertedMap(live, ([latest]) => {
    const { value, hlc } = latest as Write<Added>;
    return { ...value, createdAt: hlc.ms, cert: certOfDomain(certs, value.domain) };
  });
}
