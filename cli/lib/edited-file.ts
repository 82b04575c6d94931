import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { decodeText } from '../../src/lib/text/decode-text.ts';
import { passThrough } from './heroku/pass-through.ts';
import { CliError } from './line/cli-error.ts';
import type { World } from './line/world.ts';

/** A private temporary file for editing secrets. It is deleted on disposal unless `keepFor` kept it. */
export class EditedFile implements AsyncDisposable {
  readonly #world: World;
  readonly #dir: string;
  readonly #path: string;
  /** The original text, before any edit. */
  #first: string | null = null;
  #isKept = false;

  private constructor(world: World, dir: string) {
    this.#world = world;
    this.#dir = dir;
    this.#path = join(dir, 'config.env');
  }

  static async open(world: World): Promise<EditedFile> {
    return new EditedFile(world, await mkdtemp(join(world.env['TMPDIR'] || tmpdir(), 'kith-config-')));
  }

  /** Opens the text in the user's editor and returns the saved text. */
  async edit(text: string): Promise<string> {
    const { env } = this.#world;
    this.#first ??= text;
    await writeFile(this.#path, text, { mode: 0o600 });
    const editor = env['VISUAL'] || env['EDITOR'] || 'vi';
    // Signals go to the editor, so that this process survives to delete the file.
    const status = await passThrough('sh', ['-c', `${editor} "$1"`, 'sh', this.#path], this.#world);
    if (status === 0) return this.#read();
    throw new CliError(`The editor "${editor}" exited with status ${status}: nothing was changed`, {
      hint: 'Choose another one: EDITOR=nano kith config:edit -a APP',
    });
  }

  /**
   * Keeps the file if the error would otherwise lose edits.
   * @returns the error, with the file's path added to its hint if the file was kept
   */
  async keepFor(cause: unknown): Promise<unknown> {
    const saved = await this.#read().catch(() => '');
    if (!(cause instanceof CliError) || saved.trim() === '' || saved === this.#first) return cause;
    this.#isKept = true;
    const where = `Your edits are in ${this.#path}. Delete this file when you are done: it holds secrets`;
    const hint = cause.hint === undefined ? where : `${cause.hint}\n${where}`;
    return new CliError(cause.message, { hint, exit: cause.exit, cause });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#isKept) await rm(this.#dir, { recursive: true, force: true });
  }

  async #read(): Promise<string> {
    return decodeText(await readFile(this.#path));
  }
}
