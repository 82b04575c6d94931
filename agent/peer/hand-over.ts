import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import type { AgentPeer } from './agent-peer.ts';
import type { PeerLoop } from './peer-loop.ts';
import { isCountedOn } from '../../src/peer/leases/farewell.ts';
import { SHUTDOWN_MS, SHUTDOWN_STOP_MS } from '../../src/ledger/containers/slug-timeouts.ts';

/** How long other peers have to take over before the remaining dynos are stopped. */
const HAND_OVER_MS = SHUTDOWN_MS - SHUTDOWN_STOP_MS;
/** A vote takes two round trips and three writes, on hosts that may be slow. An upgrade allows 15 s for the whole close. */
const FAREWELL_MS = { shutdown: 30_000, restart: 8_000 };

/** Waits until the writers of volumes and databases can do without the vote of this closing agent. */
export async function untilExcused(localPeer: AgentPeer, loop: PeerLoop): Promise<void> {
  const withinMs = FAREWELL_MS[loop.state.closing ?? 'restart'];
  await localPeer.when(() => !isCountedOn(loop.state), { withinMs });
}

/** Moves all dynos to other peers, starting each replacement first. Stops those that are not taken over in time. */
export async function handOver(localPeer: AgentPeer, loop: PeerLoop, log: Logger): Promise<void> {
  const deadline = performance.now() + SHUTDOWN_MS;
  const drained = localPeer
    .giveAway()
    .catch((err: unknown) => log.warn({ err }, 'not all dynos were handed over'));
  await Promise.race([drained, sleep(HAND_OVER_MS, undefined, { ref: false })]);
  loop.dispatch({ tag: 'stopAll' });
  const withinMs = Math.max(SHUTDOWN_STOP_MS, Math.round(deadline - performance.now()));
  await localPeer.when(() => loop.state.dynos.size === 0, { withinMs });
}
