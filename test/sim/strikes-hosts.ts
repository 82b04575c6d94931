import type { Strike, World } from './faults.ts';
import type { SimPeer } from './sim-peer.ts';
import { cutOff } from './strikes-network.ts';

const HOUR_MS = 3_600_000;

/** Faults in a single host's agent, power, disk, clock or dynos. */
export const HOST_STRIKES = {
  'agent-crash': (peer, world) => goDown(peer, 'agent-down', world),
  'host-kill': (peer, world) => goDown(peer, 'host-down', world),
  'power-loss': (peer, world) => goDown(peer, 'power-off', world),
  'all-die': (_peer, world) => {
    for (const each of world.peers) {
      if (each.standing === 'member')
        goDown(each, world.random.chance(0.5) ? 'host-down' : 'agent-down', world);
    }
  },
  /** A new DHCP lease, possibly for another host's former address. */
  'new-address': (peer, world) => {
    if (canMove(peer, world)) peer.moveTo(freeAddress(world));
  },
  /** After a power cut, the host boots before the DHCP server does. */
  'late-address': (peer, world) => {
    if (!canMove(peer, world)) return;
    peer.crash('power-off');
    peer.moveTo(null);
    world.later(world.random.between(200, 5_000), () => peer.start());
    world.later(world.random.between(5_000, 25_000), () => peer.moveTo(freeAddress(world)));
  },
  'slow-disk': (peer, { random }) => {
    peer.diskDelayMs = random.between(50, 1_000);
  },
  /** The peer starts from an old backup or a cloned disk. It loses its later writes and keeps writing. */
  'old-disk': (peer, world) => {
    const restore = peer.disk.backup();
    const had = new Set(peer.disk.ids());
    world.later(world.random.between(1_000, 15_000), () => {
      const lost = peer.disk.ids().filter((op) => !had.has(op));
      if (!lost.every((op) => isElsewhere(op, peer, world))) return;
      goDown(peer, 'host-down', world);
      restore();
      peer.isRestored = true;
    });
  },
  /**
   * One op in the middle of the store is unreadable at boot. Membership ops are excluded: without them, a peer cannot
   * connect to any other and must rejoin.
   */
  'bad-sector': (peer, world) => {
    const isSpare = (id: string): boolean =>
      !/^(cluster|member)\./.test(peer.disk.get(id)?.op.kind ?? '') && isElsewhere(id, peer, world);
    const op = world.random.pick(peer.disk.ids().filter(isSpare));
    goDown(peer, 'agent-down', world);
    if (op === undefined) return;
    peer.disk.lose(op);
    peer.isRestored = true;
  },
  /** The host reboots, and its network comes up after its agent. */
  'late-network': (peer, world) => {
    peer.crash('power-off');
    world.later(world.random.between(200, 20_000), () => {
      cutOff([peer], world);
      if (world.random.chance(0.5)) world.network.offline.add(peer.peer);
      peer.start();
      world.later(world.random.between(1_000, 18_000), () => world.network.healAll());
    });
  },
  'clock-skew': (peer, { random }) => {
    peer.wallSkewMs = random.between(-HOUR_MS, HOUR_MS);
  },
  'clock-jump': (peer, { random }) => {
    peer.wallSkewMs += random.between(-600_000, 600_000);
  },
  /** The clock is never corrected. */
  'clock-hour-off': (peer, { random }) => {
    peer.wallSkewMs = random.chance(0.5) ? HOUR_MS : -HOUR_MS;
  },
  stall: (peer, { random }) => peer.stall(random.between(100, 6_000), 'serving'),
  /** The agent alone, the agent on a hung disk, or the whole host. */
  freeze: (peer, { random }) => {
    const ms = random.between(8_000, 25_000);
    peer.stall(ms, (['serving', 'on', 'silent'] as const)[Math.floor(ms) % 3]);
  },
  'dyno-crashes': (peer, { random }) => {
    peer.runtime.faults.crashChance = random.between(0, 0.5);
  },
  'boot-failures': (peer, { random }) => {
    peer.runtime.faults.bootFailChance = random.between(0, 0.5);
  },
  /** Docker restarts, is upgraded or crashes. Its dynos may or may not survive. */
  'engine-away': (peer, world) => {
    peer.runtime.goAway(world.random.chance(0.4));
    world.later(world.random.between(500, 40_000), () => peer.runtime.comeBack());
  },
  'slow-fetch': (peer, { random }) => {
    peer.runtime.faults.slowFetchMs = random.between(0, 8_000);
    // The slowest downloads break off.
    peer.runtime.faults.failsFetches = peer.runtime.faults.slowFetchMs > 6_000;
  },
} as const satisfies Record<string, Strike>;

/** The first host keeps its address, so that peers can find each other through it. Otherwise they need multicast. */
function canMove(peer: SimPeer, { peers }: World): boolean {
  return peer !== peers[0] && peers[0]?.standing === 'member';
}

export function freeAddress({ peers, random }: Pick<World, 'peers' | 'random'>): string {
  const taken = new Set(peers.map(({ address }) => address));
  const free = Array.from({ length: 2 * peers.length }, (_, n) => `10.0.0.${n + 2}`).filter(
    (address) => !taken.has(address),
  );
  return random.pick(free) ?? '10.0.0.250';
}

function goDown(peer: SimPeer, to: 'agent-down' | 'host-down' | 'power-off', world: World): void {
  peer.crash(to);
  world.later(world.random.between(200, 20_000), () => peer.start());
}

/** Whether another member has the op. No system can survive losing the only copy, so faults never remove it. */
function isElsewhere(id: string, than: SimPeer, { peers }: World): boolean {
  return peers.some((peer) => peer !== than && peer.standing === 'member' && peer.disk.has(id));
}
