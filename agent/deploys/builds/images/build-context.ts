import { createReadStream } from 'node:fs';
import { lstat, readdir, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { pack, type Pack } from 'tar-stream';
import { parseDockerignore, type DockerIgnores } from '../../../../src/deploys/builds/dockerignore.ts';
import { asError } from '../../../../src/errors.ts';
import { readIgnoreFile } from '../app-tree.ts';

/**
 * Packs a folder as a Docker build context, applying its `.dockerignore`. The Dockerfile is always included.
 * @param timeMs the time of all files, which Docker's layer cache ignores
 * @param ownList a file that replaces `.dockerignore`, if it exists
 */
export async function buildContext(
  dir: string,
  dockerfile: string,
  timeMs: number,
  ownList: string | null = null,
): Promise<Readable> {
  const text =
    (ownList === null ? null : await readIgnoreFile(dir, ownList)) ??
    (await readIgnoreFile(dir, '.dockerignore'));
  const ignores = text === null ? (): boolean => false : parseDockerignore(text);
  const tar = pack();
  const output = new PassThrough();
  const isLeftOut: DockerIgnores = (path) => path !== dockerfile && ignores(path);
  const written = pipeline(Readable.from(tar, { objectMode: false }), output);
  // The output stream reports the error.
  written.catch(() => undefined);
  void addFolder(tar, dir, '', isLeftOut, new Date(timeMs)).then(
    () => tar.finalize(),
    (error: unknown) => output.destroy(asError(error)),
  );
  return output;
}

/** Sorts by name, so that identical folders produce identical archives. */
async function addFolder(
  tar: Pack,
  root: string,
  below: string,
  isLeftOut: DockerIgnores,
  mtime: Date,
): Promise<void> {
  for (const entry of (await readdir(join(root, below))).sort()) {
    const name = below === '' ? entry : `${below}/${entry}`;
    const path = join(root, name);
    const found = await lstat(path);
    // A `!` rule may re-include a path inside an ignored folder.
    if (found.isDirectory()) await addFolder(tar, root, name, isLeftOut, mtime);
    if (isLeftOut(name)) continue;
    const header = { name, mode: found.mode & 0o777, mtime, uid: 0, gid: 0 };
    if (found.isDirectory()) tar.entry({ ...header, type: 'directory' });
    else if (found.isSymbolicLink())
      tar.entry({ ...header, type: 'symlink', linkname: await readlink(path) });
    else if (found.isFile())
      await pipeline(createReadStream(path), tar.entry({ ...header, size: found.size }));
  }
}
