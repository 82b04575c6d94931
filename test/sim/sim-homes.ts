import type { PeerId } from '../../src/ids.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { planReturns, type HomeWatch } from '../../src/data/volumes/plan-returns.ts';
import type { SimPeer } from './sim-peer.ts';
import type { Stage } from './stage.ts';
import { judgeLaunches } from './outcome-stage.ts';

const LOOK_MS = 1_000;
/** Longer than the first two waits of a return. */
const CALM_MS = 150_000;

/** The invariant of a cluster without faults: no second copy goes back to a host that its writer has taken it from. */
export function mustComeToRest(stage: Stage, seats: () => readonly [writer: SimPeer, holder: SimPeer]): void {
  const seen: string[] = [];
  for (let ms = 0; ms < CALM_MS; ms += LOOK_MS / 4) {
    const [writer, holder] = seats();
    const now = `${writer.name} to ${holder.name}`;
    // The stages name the first host for a seat that is empty.
    if (writer !== holder && now !== seen.at(-1)) {
      if (seen.includes(now))
        throw new Error(`A calm cluster keeps moving a copy: ${[...seen, now].join(', ')}`);
      seen.push(now);
    }
    stage.run(LOOK_MS / 4);
  }
}

/** Stands in for the returns of `agent/data/volumes/unattended-moves.ts`. */
export function sendHome(stage: Stage, move: (from: SimPeer, to: PeerId) => void): void {
  const { clock } = stage.sim;
  const watches = new Map<string, HomeWatch>();
  const launches = new Map<string, ReturnType<typeof judgeLaunches>>();
  const look = (): void => {
    for (const peer of stage.peers) {
      if (!peer.isRunning() || clock.now < peer.stalledUntil) continue;
      const key = `${peer.name} ${peer.run}`;
      // Nothing returns until its release is live.
      launches.set(key, judgeLaunches(stage, peer, launches.get(key) ?? new Map()));
      const sight = { view: peer.state.fold.view, peers: peerStatusesIn(peer.state), clientsOf: () => [] };
      const { watch, records, moves } = planReturns(
        watches.get(key) ?? new Map(),
        sight,
        peer.peer,
        peer.now(),
      );
      watches.set(key, watch);
      for (const record of records) stage.ask(peer, record);
      for (const { to } of moves) move(peer, to);
    }
    clock.after(LOOK_MS, look);
  };
  look();
}
