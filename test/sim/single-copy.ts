import type { Mount } from '../../src/dynos/leases/volume-lease.ts';
import type { SimPeer } from './sim-peer.ts';

/**
 * From now on, throws if a dyno starts while another runs on a different copy of one of its volumes.
 * @returns the copies on which dynos have started since
 */
export function watchSingleCopy(peers: readonly SimPeer[]): ReadonlySet<string> {
  const copies = new Set<string>();
  for (const peer of peers) {
    const before = peer.runtime.onStart;
    peer.runtime.onStart = (life) => {
      before(life);
      for (const mount of life.slot.volumes) {
        const other = peers.find((each) => runsOnOtherCopy(each, mount));
        if (other !== undefined)
          throw new Error(`Dynos run on two copies of "${mount.name}": on ${other.name} and ${peer.name}`);
        copies.add(mount.copy);
      }
    };
  }
  return copies;
}

function runsOnOtherCopy({ runtime }: SimPeer, { volume, copy }: Mount): boolean {
  return runtime.processes
    .values()
    .some(({ life }) => life.slot.volumes.some((each) => each.volume === volume && each.copy !== copy));
}
