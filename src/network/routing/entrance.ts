import type { DynoPorts, PortProtocol } from '../../ledger/traffic/rule-types.ts';
import { hostName } from './match-hostname.ts';

/** The facts about a request that decide which port of a dyno gets it. */
export type Visit = {
  /** From the hostname `PORT-APP`. */
  readonly port: number | null;
  readonly isSecure: boolean;
  readonly host: string;
};

/** One way into a dyno. */
export type Entrance = {
  readonly port: number;
  readonly protocol: PortProtocol;
  /** For SNI, by which a proxy in the dyno chooses its certificate. Empty for plain HTTP. */
  readonly serverName: string;
};

/** The ways to try, in order, for as long as their ports are closed. Empty for a port that no rule names. */
export function entrancesFor(ports: DynoPorts, mainPort: number, visit: Visit): readonly Entrance[] {
  const at = (port: number, protocol: PortProtocol): Entrance => ({
    port,
    protocol,
    serverName: protocol === 'http' ? '' : hostName(visit.host),
  });
  if (visit.port !== null) {
    const protocol = ports.others[visit.port];
    return protocol === undefined ? [] : [at(visit.port, protocol)];
  }
  const main = at(mainPort, ports.main);
  // Many files publish 443 for a program that opens it only once it has a certificate.
  return visit.isSecure && ports.https !== null ? [at(ports.https, 'https'), main] : [main];
}
