/* A database that was kept from beside the code is a link into its volume. An export has those links in a top layer. */
import { posix } from 'node:path';
import { pack, type Header } from 'tar-stream';
import { CliError } from '../../line/cli-error.ts';
import { layerEntries } from './layer-entries.ts';
import type { AppVolume } from './read-app.ts';

export type Link = { readonly path: string; readonly target: string };
type Entry = Pick<Header, 'type' | 'mode' | 'uid' | 'gid' | 'linkname'>;
/** An image's folders and symlinks, by absolute path. */
type Tree = ReadonlyMap<string, Header>;

const ROOT: Entry = { type: 'directory', mode: 0o755, uid: 0, gid: 0, linkname: '' };
/** As in Linux. */
const HOPS_MAX = 40;

export function linksOf(volumes: readonly AppVolume[], type: string): readonly Link[] {
  return volumes.flatMap(({ mounts, links = [] }) => {
    const mount = mounts.find((each) => each.type === type);
    if (mount === undefined) return [];
    return links.map((path) => ({ path, target: posix.join(mount.path, posix.basename(path)) }));
  });
}

/**
 * Repeats each link's folders as the image has them. Docker would otherwise give them to root, or hide a symlink.
 * @param below the files of the image's layers, lowest first
 */
export async function* linkLayer(links: readonly Link[], below: readonly string[]): AsyncGenerator<Buffer> {
  const tree = await layerEntries(below, ({ type }) => type === 'directory' || type === 'symlink');
  const entries = new Map<string, Entry>();
  for (const { path, target } of links) {
    let [folder, header]: [string, Entry] = ['/', ROOT];
    for (const step of stepsOf(realPath(tree, posix.dirname(path)))) {
      folder = posix.join(folder, step);
      // A folder that the app creates while it runs belongs to the owner of its parent.
      header = tree.get(folder) ?? header;
      entries.set(folder, header);
    }
    entries.set(posix.join(folder, posix.basename(path)), { ...header, type: 'symlink', linkname: target });
  }
  const tar = pack();
  for (const [path, { type, mode, uid, gid, linkname }] of entries)
    tar.entry({ name: path.slice(1), type, mode, uid, gid, linkname, mtime: new Date(0) });
  tar.finalize();
  yield* tar as AsyncIterable<Buffer>;
}

function realPath(tree: Tree, path: string): string {
  const steps = stepsOf(path);
  let [real, hops] = ['/', 0];
  for (let step = steps.shift(); step !== undefined; step = steps.shift()) {
    const target = tree.get(posix.join(real, step))?.linkname;
    if (!target) real = posix.join(real, step);
    else if ((hops += 1) > HOPS_MAX) {
      throw new CliError(`Cannot link a database in "${path}": that path is a loop of symlinks`, {
        hint: 'Deploy an image without the loop, or leave the volume out with --skip',
      });
    } else {
      if (target.startsWith('/')) real = '/';
      steps.unshift(...stepsOf(target));
    }
  }
  return real;
}

function stepsOf(path: string): string[] {
  return path.split('/').filter((step) => step !== '');
}
