import { isRemoved } from '../../src/peer/membership-part.ts';
import { MirrorStage } from './mirror-stage.ts';
import { isAwake, SimOldHosts } from './sim-old-hosts.ts';
import { SimOwner } from './sim-owner.ts';
import type { SimPeer } from './sim-peer.ts';
import { MEET_MS } from '../../src/network/routing/stop-request.ts';

const LOOK_MS = 250;
/** The next look at the router, and the exit of the dynos. */
const GRACE_MS = MEET_MS + 1_000;
const OUTAGES = 2;

/** A volume whose owner types commands. Throws if two hosts write although they reach each other's routers. */
export class OwnerStage extends MirrorStage {
  readonly oldHosts = new SimOldHosts(this.sim);
  readonly owner = new SimOwner(this, this.oldHosts);
  /** The faults and commands so far. */
  readonly story: string[] = [];
  /** When each pair of hosts last had no way to find out about each other. */
  readonly #apartAt = new Map<string, number>();

  constructor(peers: number, seed = 1) {
    super(peers, seed, [], 1 + (seed % 2));
    this.run(1_000);
    // The rules of an automatic failover are stricter than a command can keep.
    this.files.mayFork = true;
    for (const { runtime } of this.peers) runtime.onStart = () => {};
    this.#watch();
  }

  get writers(): readonly SimPeer[] {
    return this.peers.filter(({ runtime }) => runtime.processes.size > 0);
  }

  tell(text: string): void {
    this.story.push(`${(this.sim.clock.now / 1_000).toFixed(1)} s: ${text}`);
  }

  type(at: SimPeer, line: string): string {
    this.tell(`at ${at.name}: kith ${line}`);
    const outcome = this.owner.type(at, line);
    this.tell(outcome);
    return outcome;
  }

  endFaults(): void {
    this.tell('all faults end');
    this.heal();
    for (const peer of this.peers) {
      peer.thaw();
      peer.start();
    }
  }

  /** Ends the faults. The app must then serve again, and each write must be served or kept. */
  settle(): void {
    this.owner.afterOrder = () => {};
    this.endFaults();
    this.run(60_000);
    const server = (): SimPeer | undefined => this.peers.find((peer) => this.serves(peer));
    // Only a command recovers a volume whose host was removed.
    if (this.peers.some(({ state }) => isRemoved(state)))
      for (const at of this.peers)
        for (const line of this.owner.hints(at)) if (server() === undefined) this.type(at, line);
    const places = () =>
      this.volumes(this.peers.find(({ state }) => !isRemoved(state))).map(({ place }) => place);
    // A command takes those of the tied volumes that have a copy. `doctor` then asks for a move.
    const isTorn = (): boolean => new Set(places().map(({ peer }) => peer)).size > 1;
    this.until('the app serves', () => server() !== undefined || isTorn(), 400_000);
    this.run(40_000);
    // `doctor` on a removed host names the folder in which all its data stays.
    this.files.mustServeOrKeepAll(
      ({ host, copy }) => places().some((place) => place.copy === copy) || isRemoved(host.state),
    );
  }

  #watch(): void {
    const { clock } = this.sim;
    const { peers } = this;
    const writers = this.writers.filter((host) => !isFlushing(host));
    for (const [index, a] of peers.entries()) {
      for (const b of peers.slice(index + 1)) {
        const pair = `${a.name} and ${b.name}`;
        if (!this.oldHosts.routersMeet(a, b)) this.#apartAt.set(pair, clock.now);
        if (
          writers.includes(a) &&
          writers.includes(b) &&
          clock.now > (this.#apartAt.get(pair) ?? 0) + GRACE_MS
        )
          throw new Error(`${pair} both write, although they reach each other`);
      }
    }
    clock.after(LOOK_MS, () => this.#watch());
  }
}

/** Its dynos have left the routes, and have `OVERRULED_EXIT_MS` to exit. */
function isFlushing(host: SimPeer): boolean {
  return (
    isAwake(host) &&
    host.runtime.processes.keys().every((dyno) => {
      const state = host.state.dynos.get(dyno)?.state;
      return state?.tag === 'stopping' && state.killed;
    })
  );
}

/** Strikes hosts, while the owner goes from one to another. Returns the final writers. An error tells the whole story. */
export function playOwner(hosts: number, seed: number): readonly SimPeer[] {
  const stage = new OwnerStage(hosts, seed);
  const { random } = stage.sim;
  if (hosts > 2 && random.chance(0.5)) {
    stage.fast();
    stage.tell('failover is fast');
  }
  stage.owner.afterOrder = (sender, old) => {
    if (random.chance(0.3)) strike(stage, random.pick([sender, old]));
    stage.run(random.pick([0, 50, 2_000]) ?? 0);
  };
  try {
    for (let outage = 0; outage < OUTAGES; outage += 1) {
      strike(stage, stage.writers[0]);
      for (let visit = 0; visit < 3; visit += 1) {
        stage.run(random.pick([2_000, 20_000, 45_000]) ?? 0);
        worry(stage);
        stage.run(random.between(0, 10_000));
        if (random.chance(0.6)) strike(stage, random.pick(stage.peers));
      }
      stage.endFaults();
      stage.run(random.between(0, 60_000));
    }
    stage.settle();
    return stage.writers;
  } catch (cause) {
    stage.tell(String(cause));
    throw new Error(`Seed ${seed} with ${hosts} hosts:\n${stage.story.join('\n')}`, { cause });
  }
}

/** Types a hint. Without one, the owner may know a command from the manual. */
function worry(stage: OwnerStage): void {
  const { random } = stage.sim;
  const at = random.pick(stage.peers.filter(isAwake));
  if (at === undefined) return;
  const other = random.pick(stage.peers.filter((peer) => peer !== at));
  const hint = random.pick(stage.owner.hints(at));
  // Hosts that remove each other take no orders, so only two running agents can settle that. It has a separate test.
  if (/^peers:(remove|replace)/.test(hint ?? '') && (stage.owner.hasRemoved || random.chance(0.5))) return;
  if (hint !== undefined) stage.type(at, hint);
  else if (random.chance(0.5)) stage.type(at, `peers:recover ${other?.name} --force`);
}

function strike(stage: OwnerStage, host = stage.peer(0)): void {
  const wake = (): void => {
    host.thaw();
    host.start();
  };
  const blows: Record<string, () => void> = {
    'loses power': () => host.crash('power-off'),
    'is cut off': () => stage.split([host]),
    'and all others get their links back': () => stage.heal(),
    ...(isAwake(host)
      ? {
          'loses its agent': () => host.crash('agent-down'),
          'has a stalled agent': () => host.stall(600_000),
          'is shut down': () => stage.close(host, 'shutdown'),
        }
      : {
          returns: wake,
          'returns without a link': () => {
            stage.split([host]);
            wake();
          },
        }),
  };
  const [what, blow] = stage.sim.random.pick(Object.entries(blows)) ?? [];
  stage.tell(`${host.name} ${what}`);
  blow?.();
}
