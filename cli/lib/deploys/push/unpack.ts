import { createWriteStream } from 'node:fs';
import { link, mkdir, mkdtemp, readdir, rename, rm, symlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { readTar, type TarEntry } from '../../../../src/deploys/builds/read-tar.ts';
import { PlatformError } from '../../../../src/errors.ts';
import { CliError } from '../../line/cli-error.ts';
import { fileReason } from '../../line/file-error.ts';

/** Totals for the copy, and a description of each skipped entry. */
export type Unpacked = {
  readonly files: number;
  readonly bytes: number;
  readonly leftOut: readonly string[];
};

/**
 * Unpacks a tar archive of one file or folder as `target`, which must not exist. The archive comes from a dyno and is
 * untrusted: nothing is written outside the copy, and an invalid or truncated archive leaves nothing behind.
 */
export async function unpackTo(archive: Readable, target: string): Promise<Unpacked> {
  const staging = await makeStaging(target);
  try {
    const unpacker = new Unpacker(staging);
    for await (const entry of readTar(archive)) {
      await unpacker.begin(entry);
      for await (const chunk of entry.content) await unpacker.data(chunk);
      await unpacker.end();
    }
    await unpacker.finish();
    const [top, ...others] = await readdir(staging);
    if (others.length > 0) throw bad(`expected one top-level entry, got ${others.length + 1}`);
    if (top === undefined) throw bad(unpacker.result.leftOut[0] ?? 'it is empty');
    await rename(join(staging, top), target);
    return unpacker.result;
  } catch (error) {
    if (error instanceof PlatformError) throw bad(error.message.replace(/^.*?: /, ''));
    throw error instanceof CliError ? error : cannotWrite(target, error);
  } finally {
    archive.destroy();
    await rm(staging, { recursive: true, force: true });
  }
}

async function makeStaging(target: string): Promise<string> {
  try {
    return await mkdtemp(join(dirname(target), `.${basename(target).slice(0, 100)}-`));
  } catch (error) {
    throw cannotWrite(target, error);
  }
}

/** Unpacks entries into a new folder. Symlinks are created last, so that no file is written through one. */
class Unpacker {
  readonly #root: string;
  readonly #links: { readonly at: string; readonly to: string }[] = [];
  readonly #leftOut: string[] = [];
  #file: ReturnType<typeof createWriteStream> | null = null;
  #files = 0;
  #bytes = 0;

  constructor(root: string) {
    this.#root = root;
  }

  get result(): Unpacked {
    return { files: this.#files, bytes: this.#bytes, leftOut: this.#leftOut };
  }

  async begin(entry: TarEntry): Promise<void> {
    const parts = safeParts(entry.path);
    if (parts.length === 0) return;
    const at = join(this.#root, ...parts);
    await mkdir(entry.type === 'folder' ? at : dirname(at), { recursive: true });
    if (entry.type === 'file') {
      // Drop setuid bits, and make the file readable and writable by its owner.
      this.#file = createWriteStream(at, { flags: 'wx', mode: (entry.mode & 0o777) | 0o600 });
      // The next write or `end` reports the error.
      this.#file.on('error', () => undefined);
      this.#files += 1;
    } else if (entry.type === 'hardlink') {
      await link(join(this.#root, ...safeParts(entry.link)), at);
      this.#files += 1;
    } else if (entry.type === 'symlink') {
      if (staysInside(parts, entry.link)) this.#links.push({ at, to: entry.link });
      else
        this.#leftOut.push(
          `the link ${shown(entry.path)}: it points outside the copy, to ${shown(entry.link)}`,
        );
    } else if (entry.type === 'other') {
      this.#leftOut.push(`${shown(entry.path)}: it is neither a file nor a folder`);
    }
  }

  async data(chunk: Uint8Array): Promise<void> {
    const file = this.#file;
    if (file === null) return;
    this.#bytes += chunk.length;
    await new Promise<void>((resolve, reject) => {
      file.write(chunk, (error) => (error == null ? resolve() : reject(error)));
    });
  }

  async end(): Promise<void> {
    const file = this.#file;
    this.#file = null;
    if (file !== null) await finished(file.end());
  }

  async finish(): Promise<void> {
    for (const { at, to } of this.#links) await symlink(to, at);
  }
}

/** Splits an entry's path into segments. @throws CliError if the path escapes the copy */
function safeParts(path: string): readonly string[] {
  const parts = path.split('/').filter((part) => part !== '' && part !== '.');
  if (path.startsWith('/') || parts.includes('..') || path.includes('\0')) {
    throw bad(`the path ${shown(path)} is outside the copy`);
  }
  return parts;
}

/**
 * Whether a link at `parts` points inside the archive's top-level folder. `..` is allowed only at the start of the
 * target: after a name, which may itself be a link, it could lead anywhere.
 */
export function staysInside(parts: readonly string[], to: string): boolean {
  if (to.startsWith('/') || to === '' || to.includes('\0')) return false;
  const steps = to.split('/').filter((step) => step !== '' && step !== '.');
  const ups = steps.findIndex((step) => step !== '..');
  const upCount = ups === -1 ? steps.length : ups;
  // The first part is the copy itself.
  return upCount <= parts.length - 2 && !steps.slice(upCount).includes('..');
}

/** Escapes a name from the dyno, which may contain terminal control sequences. */
function shown(path: string): string {
  return JSON.stringify(path);
}

function bad(reason: string): CliError {
  return new CliError(`Cannot use what the dyno sent: ${reason}`, { hint: 'No files were saved' });
}

function cannotWrite(target: string, cause: unknown): CliError {
  return new CliError(`Cannot copy to "${target}": ${fileReason(cause)}`, {
    hint: 'No files were saved',
    cause,
  });
}
