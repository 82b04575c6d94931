import { lookAfterMs, wishesFirst } from '../../agent/data/protection/apply-policy.ts';
import { allVolumes } from '../../src/data/backups/obstacles.ts';
import type { Command } from '../../src/ledger/command.ts';
import type { Policy } from '../../src/ledger/protection/protection-types.ts';
import { isSameSealed } from '../../src/ledger/same-sealed.ts';
import { livePeersIn, peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { isMadeFrom } from '../../src/peer/work.ts';
import { authorOf } from '../../src/data/protection/failover-rules.ts';
import { planProtection } from '../../src/data/protection/plan-protection.ts';
import type { Finding } from '../../src/data/protection/sight.ts';
import type { SimPeer } from './sim-peer.ts';
import type { Sim } from './sim.ts';

const LOOK_MS = 200;

type Worker = { readonly seen: readonly unknown[]; readonly quietLooks: number; readonly dueAt: number };

/** Stands in for `agent/data/protection/`: each peer that has the duty runs the real planner. No scheduled backup is made. */
export class SimPolicy {
  commands = 0;
  readonly #sim: Sim;
  readonly #workers = new Map<SimPeer, Worker>();

  constructor(sim: Sim, at: SimPeer, policy: Policy) {
    this.#sim = sim;
    this.set(at, policy);
    const look = (): void => {
      for (const peer of sim.peers)
        if (peer.isRunning() && sim.clock.now >= peer.stalledUntil) this.#look(peer);
      sim.clock.after(LOOK_MS, look);
    };
    look();
  }

  set(at: SimPeer, policy: Policy): void {
    this.#ask(at, { type: 'protection.set', policy });
  }

  /** Whether no peer would write anything, now or after a wait. */
  hasConverged(): boolean {
    return this.#sim
      .members()
      .every((peer) => planAt(peer).every(({ tag }) => tag === 'gap' || tag === 'opt-out'));
  }

  #look(peer: SimPeer): void {
    const { clock, network, peers } = this.#sim;
    // The policy uses only hosts that have measured their disks.
    if (peer.state.own.disk === undefined) peer.setDisk(peer.trouble);
    if (!peer.duties.some(({ kind }) => kind === 'protection')) return void this.#workers.delete(peer);
    const { view } = peer.state.fold;
    const seen = [peer.run, view.known, livePeersIn(peer.state).length];
    const last = this.#workers.get(peer);
    const isQuiet = last !== undefined && isMadeFrom(last.seen, seen);
    if (isQuiet && clock.now < last.dueAt) return;
    const [findings, quietLooks] = [planAt(peer), isQuiet ? last.quietLooks + 1 : 1];
    this.#workers.set(peer, { seen, quietLooks, dueAt: clock.now + lookAfterMs(findings, quietLooks) });
    for (const finding of wishesFirst(findings)) {
      if (finding.tag !== 'write') continue;
      const { command } = finding;
      const id = command.type === 'volume.mirror' ? authorOf(view, command) : null;
      const author = peers.find((each) => each.peer === id) ?? peer;
      if (author === peer || network.carries(peer.peer, author.peer)) this.#ask(author, command);
    }
  }

  #ask(peer: SimPeer, command: Command): void {
    const id = `policy ${(this.commands += 1)}`;
    peer.dispatch({ tag: 'command', id, command, context: { user: 'kith', request: null } });
  }
}

function planAt(peer: SimPeer): readonly Finding[] {
  const { view } = peer.state.fold;
  return planProtection({
    view,
    peers: peerStatusesIn(peer.state),
    servers: allVolumes(view).flatMap(({ app, volume }) =>
      volume.replication === undefined ? [] : { app, volume, engine: volume.replication.engine },
    ),
    now: peer.now().wall,
    settleMs: 60_000,
    bytesOf: () => 1024 ** 2,
    isSamePassphrase: isSameSealed,
  });
}
