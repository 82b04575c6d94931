import type { ImageInfo } from 'dockerode';
import { nullIfRefused, within, type Engine } from '../../../../lib/docker/engine.ts';
import { STALL_MS } from '../../../../lib/docker/send-archive.ts';
import { STACK_LABEL } from '../../../../lib/docker/stack-engine.ts';
import { LABEL } from '../labels.ts';

/**
 * Removes this peer's slug images and whole stacks that have lost their names, as after `docker rmi -f` while a dyno
 * ran. Kith finds images only by name, so each would keep a stack in the Engine for ever. One that a container uses stays.
 */
export async function removeNameless(engine: Engine, peer: string): Promise<void> {
  const list = (): Promise<ImageInfo[]> => within(STALL_MS, 'a request to list images', engine.listImages());
  const remove = async ({ Id }: ImageInfo): Promise<void> => {
    await within(STALL_MS, 'a request to remove an image', engine.getImage(Id).remove()).catch(nullIfRefused);
  };
  const nameless = (await list()).filter(isNameless);
  for (const image of nameless)
    if (image.Labels?.[LABEL.peer] === peer && image.Labels[LABEL.role] === 'image') await remove(image);
  for (const image of nameless) {
    const { [STACK_LABEL]: blob, ...others } = image.Labels ?? {};
    if (blob === undefined || Object.keys(others).length > 0) continue;
    const [own, ...more] = await layersOf(engine, image);
    // On the containerd store, the images on top depend on the stack's own.
    const named = (await list()).filter((each) => each.Labels?.[STACK_LABEL] === blob && !isNameless(each));
    const lowest = await Promise.all(named.map(async (each) => (await layersOf(engine, each))[0]));
    if (more.length === 0 && !lowest.includes(own)) await remove(image);
  }
}

/** An image with a parent is somebody's build or commit, which has only inherited the labels. */
function isNameless({ RepoTags, ParentId }: ImageInfo): boolean {
  return !ParentId && (RepoTags ?? []).every((tag) => tag === '<none>:<none>');
}

/** Empty if the Engine cannot describe the image. */
async function layersOf(engine: Engine, { Id }: ImageInfo): Promise<readonly string[]> {
  const inspecting = engine.getImage(Id).inspect().catch(nullIfRefused);
  return (await within(STALL_MS, 'a request to inspect an image', inspecting))?.RootFS.Layers ?? [];
}
