import type { ContainerInfo } from 'dockerode';
import type { DynoId } from '../../../../src/ids.ts';
import { unlessGone, within, type Engine } from '../../../lib/docker/engine.ts';
import { LABEL, ownFilter } from './labels.ts';
import type { DockerParts } from './parts.ts';

const ASK_MS_MAX = 15_000;

/** All containers of this peer, running or not. */
export async function ownContainers({
  engine,
  peer,
}: Pick<DockerParts, 'engine' | 'peer'>): Promise<ContainerInfo[]> {
  const list = engine.listContainers({ all: true, filters: ownFilter(peer) });
  return await within(ASK_MS_MAX, 'a request to list containers', list);
}

/** Kills and removes a container. Succeeds if it is already gone. */
export async function removeContainer(engine: Engine, id: string): Promise<void> {
  await unlessGone(engine.getContainer(id).remove({ force: true, v: true }));
}

/** Removes spare containers when this peer will not use the Engine. Does nothing if it still has dynos there. */
export async function leaveEngine(parts: Pick<DockerParts, 'engine' | 'peer' | 'log'>): Promise<void> {
  try {
    const own = await ownContainers(parts);
    if (own.some(({ Labels }) => Labels[LABEL.role] === 'dyno')) return;
    for (const { Id } of own) await removeContainer(parts.engine, Id);
  } catch (err) {
    parts.log.info({ err }, 'could not remove unused containers');
  }
}

/**
 * Removes a dyno's container, network holder and files. If the Engine is unavailable, housekeeping removes them when it
 * returns.
 */
export async function discardDyno(
  { removals, files, groups, hostAccess, log }: DockerParts,
  dyno: DynoId,
  containers: readonly (string | undefined)[],
): Promise<void> {
  groups.leave(dyno);
  await hostAccess.leave(dyno);
  try {
    for (const id of containers) if (id !== undefined) await removals.remove(id);
    hostAccess.forget(dyno);
    await files.remove(dyno);
  } catch (err) {
    log.warn({ dyno, err }, "could not remove the dyno's containers yet");
  }
}
