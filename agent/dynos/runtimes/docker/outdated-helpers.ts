import { nullIfNotFound, within } from '../../../lib/docker/engine.ts';
import { KEPT_LABEL } from '../../../lib/docker/line-helper.ts';
import type { NetworkHolders } from './networks/network-holders.ts';
import { removeContainer } from './own-containers.ts';
import type { DockerParts } from './parts.ts';

const ASK_MS_MAX = 60_000;

/** A long-lived helper would keep a replaced stack in the Engine, and run without its patches. */
export async function removeOutdatedHelpers(
  { engine, stackImage }: Pick<DockerParts, 'engine' | 'stackImage'>,
  spares: Pick<NetworkHolders, 'has' | 'renew'>,
): Promise<void> {
  const running = await within(ASK_MS_MAX, 'a request to list containers', engine.listContainers());
  const inspecting = engine.getImage(stackImage).inspect().catch(nullIfNotFound);
  const image = await within(ASK_MS_MAX, 'a request to inspect the stack image', inspecting);
  if (image === null) return;
  const others = running.filter(({ ImageID }) => ImageID !== image.Id);
  if (others.some(({ Id }) => spares.has(Id))) await spares.renew();
  for (const { Id, Labels } of others)
    if (Labels[KEPT_LABEL] === stackImage)
      await within(ASK_MS_MAX, 'a request to remove a helper', removeContainer(engine, Id));
}
