import { entrancesFor, type Visit } from '../../../../src/network/routing/entrance.ts';
import type { RouteTarget } from '../../../../src/network/routing/table.ts';
import { Wire } from '../io/wire.ts';
import type { Failure } from '../requests/failures.ts';
import type { RouterCore } from '../router-core.ts';
import { dialEntrance } from './dial-entrance.ts';
import type { DynoPool } from './dyno-pool.ts';

/** How one request reaches a local dyno that has TLS or several web ports. */
export type DynoWay = {
  /** Holds only connections to the same port, with the same server name. */
  readonly pool: DynoPool;
  readonly isPlainMain: boolean;
  readonly dial: (done: (result: Wire | Failure) => void) => () => void;
};

/** Null for a dyno with one plain port. */
export function dynoWay(
  { routes, pools, settings, logs }: RouterCore,
  { dyno, host, port }: RouteTarget,
  visit: Visit,
): DynoWay | 'no-such-port' | null {
  const ports = routes.table?.dynoPorts?.[dyno];
  if (ports === undefined) return visit.port === null ? null : 'no-such-port';
  const [first, ...entrances] = entrancesFor(ports, port, visit);
  if (first === undefined) return 'no-such-port';
  const main = pools.of(dyno);
  const isPlainMain = first.port === port && first.protocol === 'http';
  const dialling = { host, entrances, withinMs: settings.connectMs, plainPorts: main.plainPorts };
  return {
    pool: isPlainMain ? main : main.lane(`${first.protocol}://${first.serverName}:${first.port}`),
    isPlainMain,
    dial: (done) =>
      dialEntrance(first, dialling, (result) => {
        if (result instanceof Wire) return done(result);
        logs.write(ports.app, Date.now(), `at=warning desc=${JSON.stringify(result.why)}`);
        // Other failures eject the dyno, so a request for one closed port would hold up all ports.
        done(Object.keys(ports.others).length > 0 ? 'closed' : result.failure);
      }),
  };
}
