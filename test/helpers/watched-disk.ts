/*
 * A killed process keeps its unsynced writes, so a kill proves no sync. This records the order of writes, syncs and
 * answers instead. Each sync is held until nothing else uses the disk, so code that does not await it shows up.
 */
import childProcess from 'node:child_process';
import fs from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { callbackify } from 'node:util';
import { Level } from 'level';
import { onTestFinished } from 'vitest';

type Call = (...values: unknown[]) => unknown;
type Wrapper = (real: Call, values: unknown[], self: unknown) => unknown;

/** Ids, hashes and times. */
const CHANGING = /[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}|[\da-f]{8,}|(?<=(partial|copied|scratch)-)\w{6}/g;
const HELD_TURNS_MAX = 50;

/** A temporary folder for one test. Writes are real. Syncs of files and folders are only recorded. */
export class WatchedDisk {
  readonly dir = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'kith-')));
  /** The syncs of this name fail with `errorCode`. Every LevelDB is called "store". */
  failing: string | null = null;
  errorCode = 'EIO';
  #steps: string[] = [];
  #syncs = 0;
  #undo = new DisposableStack();

  /** @param files contents by name. A name that ends in a slash is a folder. */
  constructor(files: Readonly<Record<string, string>> = {}) {
    onTestFinished(() => fs.rmSync(this.dir, { recursive: true, force: true, maxRetries: 5 }));
    for (const [name, text] of Object.entries(files)) {
      fs.mkdirSync(dirname(this.at(`${name}x`)), { recursive: true });
      if (!name.endsWith('/')) fs.writeFileSync(this.at(name), text);
    }
  }

  at(name: string): string {
    return join(this.dir, name);
  }

  /** Records a step, such as an answer. */
  note(step: string): void {
    const text = this.#syncs > 0 ? `${step} DURING A SYNC` : step;
    if (!step.startsWith('write ') || this.#steps.at(-1) !== text) this.#steps.push(text);
  }

  /** Stands in for a write elsewhere, such as on another host. It is held like a sync. */
  syncElsewhere(name: string): Promise<void> {
    return this.#hold(name);
  }

  /**
   * The steps that have happened when `work` resolves. "replace NAME" stands for four: write a draft, sync it, rename
   * it, and sync the folder.
   */
  async steps(work: () => unknown): Promise<string[]> {
    const handle = await fs.promises.open(this.dir);
    await handle.close();
    using undo = (this.#undo = new DisposableStack());
    undo.defer(syncBuiltinESMExports);
    this.#watchNames();
    this.#watchContents(Object.getPrototypeOf(handle) as object);
    this.#watchOthers();
    syncBuiltinESMExports();
    this.#steps = [];
    await work();
    return this.#steps
      .join('\n')
      .replaceAll(/^write (\S+)\nsync \1\nrename \1 (\S+)\nsync (\S+)$/gm, (all, _, name: string, folder) =>
        dirname(name) === folder ? `replace ${name}` : all,
      )
      .replaceAll(CHANGING, '*')
      .split('\n')
      .filter((step) => step !== '');
  }

  #watchNames(): void {
    for (const verb of ['mkdir', 'rm', 'rmdir', 'unlink', 'rename', 'link', 'copyFile']) {
      const wrapper: Wrapper = (real, values) => {
        const paths = values.slice(0, ['rename', 'link', 'copyFile'].includes(verb) ? 2 : 1);
        if (fs.existsSync(String(paths[0])) !== (verb === 'mkdir')) this.#touch(verb, ...paths);
        return real(...values);
      };
      this.#wrap(fs.promises, verb, wrapper);
      this.#wrap(fs, `${verb}Sync`, wrapper);
    }
  }

  #watchContents(handles: object): void {
    for (const method of ['write', 'writev', 'writeFile', 'appendFile', 'truncate'])
      this.#wrap(handles, method, (real, values, self) => {
        this.#touch(method === 'truncate' ? method : 'write', (self as FileHandle).fd);
        return real(...values);
      });
    for (const method of ['write', 'writeSync', 'ftruncateSync'])
      this.#wrap(fs, method, (real, values) => {
        this.#touch('write', values[0]);
        return real(...values);
      });
    for (const method of ['writeFile', 'appendFile'])
      this.#wrap(fs.promises, method, (real, values) => {
        this.#touch('write', values[0]);
        return real(...values);
      });
    // The option `flush` also ends in one of these.
    for (const method of ['sync', 'datasync']) {
      this.#wrap(handles, method, (_real, _values, self) => this.#hold(this.#name((self as FileHandle).fd)));
      this.#wrap(fs, `f${method}`, (_, [fd, done]) =>
        callbackify(() => this.#hold(this.#name(fd)))(done as Call),
      );
      this.#wrap(fs, `f${method}Sync`, (_, [fd]) => this.#synced(this.#name(fd)));
    }
  }

  #watchOthers(): void {
    for (const method of ['batch', 'del'])
      this.#wrap(Level.prototype, method, async (real, values) => {
        const [what, options] = values as [string | { key: string }[], { sync?: boolean }?];
        if (options?.sync !== true) {
          this.note('write LevelDB without a sync');
          return real(...values);
        }
        const keys = typeof what === 'string' ? [what] : what.map(({ key }) => key);
        const names = new Set(keys.map((key) => (key.split('!').length > 2 ? 'ops' : key.split('!').at(-1))));
        await this.#hold('store', `: ${[...names].join(' ')}`, real(what));
        return undefined;
      });
    this.#wrap(childProcess, 'spawn', (real, values) => {
      const [program, [flag, path], options] = values as [string, string[], object];
      if (program !== 'sync' || flag !== '-f') return real(...values);
      const name = this.#name(path);
      this.#syncs += 1;
      return (real('sleep', ['0.02'], options) as childProcess.ChildProcess).once('exit', () => {
        this.#syncs -= 1;
        this.note(`syncfs ${name}`);
      });
    });
  }

  async #hold(name: string, detail = '', written?: unknown): Promise<void> {
    this.#syncs += 1;
    try {
      await written;
      for (let [turns, quiet] = [0, 0]; quiet < 2 && turns < HELD_TURNS_MAX; turns += 1) {
        await sleep(1);
        quiet = process.getActiveResourcesInfo().some((kind) => /^FSReq|CloseReq/.test(kind)) ? 0 : quiet + 1;
      }
    } finally {
      this.#syncs -= 1;
    }
    this.#synced(name, detail);
  }

  #synced(name: string, detail = ''): void {
    if (name === this.failing)
      throw Object.assign(new Error(`${this.errorCode}: the sync failed`), {
        code: this.errorCode,
        syscall: 'fsync',
      });
    if (!name.startsWith('..')) this.note(`sync ${name}${detail}`);
  }

  #touch(verb: string, ...targets: unknown[]): void {
    const names = targets.map((target) => this.#name(target));
    if (!names.some((name) => name.startsWith('..'))) this.note([verb, ...names].join(' '));
  }

  /** Of a path or a descriptor, relative to `dir`. */
  #name(target: unknown): string {
    const given = typeof target === 'number' ? `/proc/self/fd/${target}` : String(target);
    const path = given.replace(/^\/proc\/self\/fd\/\d+/, (link) => fs.readlinkSync(link));
    return relative(this.dir, path.replace(' (deleted)', '')) || '.';
  }

  #wrap(owner: object, method: string, wrapper: Wrapper): void {
    const [real, undo] = [Reflect.get(owner, method) as Call, this.#undo];
    Reflect.set(owner, method, function (this: unknown, ...values: unknown[]) {
      // A module that loads meanwhile may keep this function.
      return undo.disposed ? real.apply(this, values) : wrapper(real.bind(this), values, this);
    });
    undo.defer(() => void Reflect.set(owner, method, real));
  }
}
