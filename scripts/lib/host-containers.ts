import { realpathSync } from 'node:fs';
import { connectEngine, unlessGone, type Engine } from '../../agent/lib/docker/engine.ts';
import { ownFilter, peerHash } from '../../agent/dynos/runtimes/docker/labels.ts';

/**
 * Kills a peer's containers, as a host crash would.
 * @param dir the peer's data directory
 */
export async function killContainers(dir: string): Promise<void> {
  const engine = await connectEngine();
  const own = await engine.listContainers({ filters: ownFilter(peerHash(realpathSync(dir))) });
  await Promise.all(own.map(({ Id }) => unlessGone(engine.getContainer(Id).kill({ signal: 'SIGKILL' }))));
}

/**
 * Removes a peer's containers and images from Docker. Call it before removing the peer's data directory. Images that
 * other peers have also tagged are kept.
 */
export async function removeFromEngine(dir: string): Promise<void> {
  const engine = await connectEngine();
  const { containers, images, halfMade } = await inEngine(engine, dir);
  for (const id of containers) await unlessGone(engine.getContainer(id).remove({ force: true, v: true }));
  // Removing an image's last tag also removes the image and its untagged parents.
  for (const name of [...images, ...halfMade]) await unlessGone(engine.getImage(name).remove());
}

/** Lists a peer's Docker resources: container ids, image tags, and the ids of untagged images (`halfMade`). */
export async function inEngine(
  engine: Engine,
  dir: string,
): Promise<Record<'containers' | 'images' | 'halfMade', readonly string[]>> {
  const peer = peerHash(realpathSync(dir));
  const filters = ownFilter(peer);
  const containers = await engine.listContainers({ all: true, filters });
  const named = await engine.listImages({ filters: { reference: [`kith/*:${peer}.*`] } });
  const unnamed = await engine.listImages({ filters: { ...filters, dangling: ['true'] } });
  const names = named.flatMap(({ RepoTags }) => RepoTags ?? []);
  return {
    containers: containers.map(({ Id }) => Id),
    images: names.filter((name) => name.includes(`:${peer}.`)),
    halfMade: unnamed.map(({ Id }) => Id),
  };
}
