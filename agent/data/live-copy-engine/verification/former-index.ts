import { createSecretKey } from 'node:crypto';
import { cpSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { unless } from '../../../lib/files/system-calls.ts';
import { statOf } from '../../lib/volume-files/inodes.ts';
import { fitsSums, type RotTest } from '../files/compare-chunks.ts';
import { FileIndex } from '../files/file-index.ts';
import { stampOf } from '../files/inodes.ts';
import { isPresent } from '../../../lib/files/is-present.ts';

/**
 * What the writer knew about its files before it took over a holder's index. It is kept until the next instant, because
 * files are read again meanwhile, and their damage must not get fresh sums.
 *
 * An index with another key fits another holder, such as the former writer while a third host stands in for it. That
 * one is set aside until its holder returns, which otherwise would cost a reading of all files.
 */
export class FormerIndex implements Disposable {
  readonly #current: string;
  readonly #dir: string;
  readonly #aside: string;
  #index: FileIndex | null = null;

  /** @param current the folder of the index in use, named VOLUME.COPY.PEER */
  constructor(current: string) {
    this.#current = current;
    this.#dir = `${current}.former`;
    this.#aside = `${current.slice(0, current.lastIndexOf('.'))}.aside`;
  }

  /** Takes the current index, which must be closed. If that is blank, it copies the one for the last holder. */
  keep(isBlank: boolean, hasOtherKey: boolean): void {
    // After an interrupted attempt, the index from before that knows more.
    if (isPresent(this.#dir)) return;
    const setsAside = !isBlank && hasOtherKey && !isPresent(this.#aside);
    if (setsAside) unless(['ENOENT'], () => renameSync(this.#current, this.#aside));
    const other = setsAside ? this.#aside : isBlank ? this.#latestOther() : undefined;
    if (other === undefined) unless(['ENOENT'], () => renameSync(this.#current, this.#dir));
    else if (
      unless(['ENOENT', 'ENOSPC', 'EIO'], () => cpSync(other, this.#dir, { recursive: true })) === null
    )
      this.remove();
  }

  /** Commits `index`. */
  passOn(index: FileIndex): void {
    try {
      // Opening it adds the tables that an older agent did not make.
      const former = this.#open();
      former?.commit();
      const key = index.fact('key');
      const fits = former?.fact('key') === key;
      this[Symbol.dispose]();
      if (!fits && this.#keyAside() === key) index.inherit(this.#aside);
      else if (former !== null) index.inherit(this.#dir);
    } catch (error) {
      this.remove();
      throw error;
    }
    index.commit();
  }

  /** Undefined for an unknown file. */
  rotTestOf(fd: number): RotTest | undefined {
    const index = this.#open();
    const node = index?.nodeWith(`${statOf(fd).ino}`);
    if (index === null || node?.stamp !== stampOf(statOf(fd))) return undefined;
    const key = createSecretKey(index.fact('key'), 'hex');
    return (chunk, data) =>
      !fitsSums(key, data, index.sums(node.id, chunk)) && node.stamp === stampOf(statOf(fd));
  }

  remove(): void {
    this[Symbol.dispose]();
    rmSync(this.#dir, { recursive: true, force: true });
  }

  [Symbol.dispose](): void {
    this.#index?.[Symbol.dispose]();
    this.#index = null;
  }

  #open(): FileIndex | null {
    return (this.#index ??= isPresent(this.#dir) ? new FileIndex(this.#dir) : null);
  }

  #keyAside(): string | null {
    if (!isPresent(this.#aside)) return null;
    using aside = new FileIndex(this.#aside);
    aside.commit();
    return aside.fact('key');
  }

  #latestOther(): string | undefined {
    const [dir, own] = [dirname(this.#current), basename(this.#current)];
    const timeOf = (path: string): number =>
      statSync(join(path, 'index.db'), { throwIfNoEntry: false })?.mtimeMs ?? 0;
    return readdirSync(dir)
      .filter((name) => name !== own && name.startsWith(own.slice(0, own.lastIndexOf('.') + 1)))
      .map((name) => join(dir, name))
      .sort((a, b) => timeOf(b) - timeOf(a))[0];
  }
}
