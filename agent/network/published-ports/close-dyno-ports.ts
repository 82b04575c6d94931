import { dequal } from 'dequal';
import type { Chores } from '../../lib/chores/chores.ts';
import { oneAtATime } from '../../lib/waiting/one-at-a-time.ts';
import type { NetworkHelper } from '../lib/network-helper/client.ts';

/** A reload of the host's firewall may flush the rules. */
const RENEW_MS = 20_000;

/**
 * A dyno that runs as a process listens on all the host's addresses, where visitors would pass by the router's rules.
 * @returns a function that closes exactly the given ports. It never rejects: a failure is retried, and reaches the doctor.
 */
export function closeDynoPorts(
  helper: Pick<NetworkHelper, 'ask'>,
  chores: Chores,
): (ports: ReadonlySet<number>) => Promise<void> {
  const inTurn = oneAtATime();
  let wanted: ReadonlySet<number> = new Set();
  let closed = wanted;
  const apply = (): Promise<void> =>
    inTurn(async () => {
      const ports = wanted;
      await helper.ask('close', { ports: [...ports] });
      closed = ports;
    });
  const renewing = chores.keep({
    name: "close the dynos' ports to other computers",
    isDue: () => wanted.size + closed.size > 0,
    firstMs: RENEW_MS,
    everyMs: RENEW_MS,
    keepsPace: true,
    run: apply,
  });
  return async (ports) => {
    wanted = ports;
    if (!dequal(wanted, closed)) await apply().catch(() => {});
    renewing.wake();
  };
}
