import type { LoadOwner } from '../../src/monitoring/load/largest-user.ts';
import { memoryRoom } from '../lib/processes/memory-room.ts';
import { LoadWatch } from '../monitoring/load/load-watch.ts';
import { readLoad } from '../monitoring/load/read-load.ts';
import { routerPids } from '../network/router/agent-side/router-pids.ts';
import type { DiskWatch } from '../peer/disks/disk-watch.ts';
import type { AgentContext } from './context.ts';
import type { HostServices } from './host-services.ts';

/** Shares the disk's timer, so that an idle agent wakes no more often. */
export function watchLoad(agent: AgentContext & HostServices, disk: DiskWatch): LoadWatch {
  const load = new LoadWatch({
    ...agent,
    host: agent.config.name,
    peer: agent.loop.state.self,
    read: () => ({ ...readLoad(), at: performance.now(), memoryMiB: memoryRoom(), disks: disk.counters }),
    owners: () => ownersOn(agent),
  });
  disk.onLook = () => load.look();
  return load;
}

async function ownersOn({
  loop,
  runtime,
  dir,
}: AgentContext & HostServices): Promise<ReadonlyMap<number, LoadOwner>> {
  const { dynos, oneOffs, fold } = loop.state;
  const owners = new Map<number, LoadOwner>([[process.pid, { type: 'agent', name: '' }]]);
  for (const { pid } of routerPids(dir.path)) owners.set(pid, { type: 'router', name: '' });
  for (const { dyno, app } of [
    ...dynos.values().map(({ dyno, slot }) => ({ dyno, app: slot.app })),
    ...oneOffs,
  ]) {
    const [pid, name] = [await runtime.pidOf?.(dyno), fold.view.apps.get(app)?.name];
    if (pid != null && name !== undefined) owners.set(pid, { type: 'app', name });
  }
  return owners;
}
