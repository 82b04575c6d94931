import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { makeFolderDurably, replaceFile, syncFolder } from '../../../../outside/replace.ts';
import type { WantedSlot } from '../../../../src/dynos/placement/types.ts';
import type { DynoId, VolumeId } from '../../../../src/ids.ts';
import { sparedDynos, sparedFolder } from '../../../lib/spared-dynos.ts';
import { holdsBack, type OpenOrder } from '../../../../src/data/volumes/open-orders.ts';

/** This host's unfinished orders, one file for each dyno. The runtimes spare the files of those dynos. */
export class KeepOrders {
  readonly #folder: string;
  readonly #onChange: () => void;
  #open: readonly OpenOrder[] = [];

  private constructor(folder: string, onChange: () => void) {
    this.#folder = folder;
    this.#onChange = onChange;
  }

  static async open(dataDir: string, onChange: () => void): Promise<KeepOrders> {
    const orders = new KeepOrders(sparedFolder(dataDir), onChange);
    const names = [...(await sparedDynos(dataDir))].filter((name) => !name.endsWith('.new'));
    const texts = await Promise.all(names.map((name) => readFile(join(orders.#folder, name), 'utf8')));
    orders.#open = texts.map((text) => JSON.parse(text) as OpenOrder);
    return orders;
  }

  all(): readonly OpenOrder[] {
    return this.#open;
  }

  of(dyno: DynoId): OpenOrder | undefined {
    return this.#open.find((order) => order.dyno === dyno);
  }

  filling(volume: VolumeId): OpenOrder | undefined {
    return this.#open.find(({ parts }) => parts.some((part) => part.volume === volume));
  }

  holdsBack(slot: WantedSlot): boolean {
    return this.#open.some((order) => holdsBack(order, slot));
  }

  /** A finished order is deleted. */
  async set(order: OpenOrder): Promise<void> {
    const path = join(this.#folder, order.dyno);
    const isFinished = order.isMounted && order.isSaved;
    await makeFolderDurably(this.#folder);
    if (isFinished) await rm(path, { force: true }).then(() => syncFolder(this.#folder));
    else await replaceFile(path, JSON.stringify(order));
    this.#open = [...this.#open.filter(({ dyno }) => dyno !== order.dyno), ...(isFinished ? [] : [order])];
    this.#onChange();
  }
}
