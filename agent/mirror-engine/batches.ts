import { type FileHandle, open, rename, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { syncFolder } from '../../outside/replace.ts';
import { PlatformError } from '../../src/errors.ts';
import { UNPACK_RESERVE_MIB } from '../lib/files/keep-room.ts';
import { namesOf } from '../lib/volume-files/disk.ts';

export type Batch = { readonly number: number; readonly token: string; readonly newNodes: number };

const MIB = 1024 ** 2;
/** A block, a name and the rows in the index. */
const NODE_BYTES = 5000;
const SPARE_INODES = 100;

/** The batches of one mirror that are stored but not yet applied, oldest first. */
export class Batches {
  readonly stored: Batch[] = [];
  readonly #dir: string;
  #incoming: FileHandle | null = null;
  #incomingBytes = 0;

  constructor(dir: string) {
    this.#dir = dir;
  }

  async load(): Promise<void> {
    for (const name of await namesOf(this.#dir)) {
      const [number, token, newNodes] = name.split('.');
      if (token !== undefined)
        this.stored.push({ number: Number(number), token, newNodes: Number(newNodes) });
    }
    this.stored.sort((a, b) => a.number - b.number);
  }

  path({ number, token, newNodes }: Batch): string {
    return join(this.#dir, `${number}.${token}.${newNodes}`);
  }

  async append(data: Buffer): Promise<void> {
    const before = this.#incomingBytes;
    this.#incomingBytes += data.length;
    if (Math.floor(before / MIB) !== Math.floor(this.#incomingBytes / MIB)) await this.#needRoom(0);
    this.#incoming ??= await open(join(this.#dir, 'incoming'), 'w', 0o600);
    await this.#incoming.writeFile(data);
  }

  async store(batch: Batch): Promise<void> {
    await this.#needRoom(this.stored.reduce((sum, { newNodes }) => sum + newNodes, batch.newNodes));
    await this.#incoming?.sync();
    await rename(join(this.#dir, 'incoming'), this.path(batch));
    this.stored.push(batch);
    await this.abandon();
    await syncFolder(this.#dir);
  }

  async abandon(): Promise<void> {
    const incoming = this.#incoming;
    this.#incoming = null;
    this.#incomingBytes = 0;
    await incoming?.close();
    await rm(join(this.#dir, 'incoming'), { force: true });
  }

  /** An applied batch must not come back after a power cut, once the next has begun. */
  async remove(...batches: readonly Batch[]): Promise<void> {
    for (const batch of batches) {
      await rm(this.path(batch), { force: true });
      const at = this.stored.indexOf(batch);
      if (at !== -1) this.stored.splice(at, 1);
    }
    if (batches.length > 0) await syncFolder(this.#dir);
  }

  async discardAfter(number: number): Promise<void> {
    await this.remove(...this.stored.filter((batch) => batch.number > number).reverse());
  }

  /** Keeps room to apply the batches. A small one may use half of the reserve, because it may delete files. */
  async #needRoom(newNodes: number): Promise<void> {
    const { bavail, bsize, files, ffree } = await statfs(this.#dir);
    const reserve = (UNPACK_RESERVE_MIB * MIB) / (this.#incomingBytes < MIB ? 2 : 1);
    const hasInodes = files === 0 || ffree >= newNodes + SPARE_INODES;
    if (hasInodes && bavail * bsize >= reserve + this.#incomingBytes + newNodes * NODE_BYTES) return;
    throw new PlatformError(
      'disk_full',
      `The receiving host has no space left, because ${UNPACK_RESERVE_MIB} MiB must stay free`,
    );
  }
}
