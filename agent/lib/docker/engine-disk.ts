import { connectEngine, within } from './engine.ts';
import { helperName } from './helper-name.ts';
import { startLineHelper } from './line-helper.ts';

/** Marks the image of helpers. See toolbox.ts. */
export const TOOLBOX_LABEL = 'kith.toolbox';
const ASK_MS_MAX = 30_000;

export type DiskBlocks = { readonly blocks: number; readonly bavail: number; readonly bsize: number };

/**
 * Measures the disk of Docker's images from inside a container. The installed service cannot see a folder below /home.
 * @returns null while the Engine has no image for helpers
 */
export async function engineDisk(host?: string): Promise<DiskBlocks | null> {
  const engine = await connectEngine(host);
  const listing = engine.listImages({ filters: { label: [TOOLBOX_LABEL] } });
  const [image] = await within(ASK_MS_MAX, 'a request to list images', listing);
  if (image === undefined) return null;
  const { input, lines } = await startLineHelper(engine, {
    name: helperName('disk-meter'),
    Image: image.Id,
    Entrypoint: ['stat', '-f', '-c', '%b %a %S', '/'],
  });
  const line = await within(ASK_MS_MAX, 'a request for free space', lines.next()).finally(() =>
    input.destroy(),
  );
  const [blocks = 0, bavail = 0, bsize = 0] = String(line.value).split(' ').map(Number);
  return blocks > 0 && bsize > 0 ? { blocks, bavail, bsize } : null;
}
