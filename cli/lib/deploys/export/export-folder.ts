import { createWriteStream, mkdirSync } from 'node:fs';
import { lstat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { moveDurably, syncTree } from '../../../../outside/replace.ts';
import { CliError } from '../../line/cli-error.ts';
import { fileError, fileReason } from '../../line/file-error.ts';
import { localPath } from '../../local-name.ts';
import { scratchFolder, type ScratchFolder } from '../../scratch-folder.ts';

/** A private folder that git ignores, and that gets its name only when it is complete. Disposing it before that deletes it. */
export class ExportFolder implements Disposable {
  bytes = 0;
  readonly #target: string;
  readonly #partial: ScratchFolder;

  private constructor(target: string, partial: ScratchFolder) {
    this.#target = target;
    this.#partial = partial;
  }

  static async open(target: string): Promise<ExportFolder> {
    if ((await lstat(target).catch(() => null)) !== null) {
      throw new CliError(`Cannot write "${target}": it already exists`, {
        hint: 'Choose another folder with --output',
      });
    }
    using undo = new DisposableStack();
    const folder = undo.use(new ExportFolder(target, scratchFolder(`${target}.partial-`)));
    // This comes before any secret, and goes along if the folder is moved into a clone later.
    await folder.write('.gitignore', '*\n');
    undo.move();
    return folder;
  }

  path(name: string): string {
    if (name === '.') return this.#partial.path;
    const hint = 'Nothing was kept. Export on a host, or leave a volume out with --skip NAME';
    return name.split('/').reduce((folder, part) => localPath(folder, part, hint), this.#partial.path);
  }

  async write(name: string, content: string | Buffer | AsyncIterable<Uint8Array>): Promise<void> {
    const path = this.path(name);
    const chunks = typeof content === 'string' || Buffer.isBuffer(content) ? [content] : content;
    try {
      // Synchronous, because an error of the content has no listener until the pipeline starts.
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      const file = createWriteStream(path, { flags: 'wx', mode: 0o600, flush: true });
      await pipeline(chunks, file);
      this.bytes += file.bytesWritten;
    } catch (cause) {
      if (cause instanceof CliError) throw cause;
      const isCut = ['ECONNRESET', 'STREAM_DESTROYED'].includes((cause as NodeJS.ErrnoException).code ?? '');
      const reason = isCut ? 'the download was interrupted' : fileReason(cause);
      throw new CliError(`Cannot save ${name}: ${reason}`, {
        hint: `Nothing was kept. Repeat the export${isCut ? ". If that fails too, see the agent's log" : ''}`,
        cause,
      });
    }
  }

  async finish(): Promise<void> {
    // For the source, which git has written, and for all names. Windows cannot do this.
    await syncTree(this.#partial.path).catch(() => undefined);
    await moveDurably(this.#partial.path, this.#target).catch((error: unknown) => {
      throw fileError(this.#target, error);
    });
  }

  [Symbol.dispose](): void {
    this.#partial[Symbol.dispose]();
  }
}
