import type { StopOrders } from '../../../../src/interfaces/router.ts';
import type { StopOrder } from '../../../../src/network/routing/stop-request.ts';
import { readOrders, removeOrder, storeOrder } from '../stops/order-files.ts';

/** The orders that bind this host: those on its disk, and those that its router reports. */
export class HeldOrders implements StopOrders {
  all: readonly StopOrder[] = [];
  readonly #dir: string;
  readonly #tellRouter: (endedId: string) => void;
  readonly #handlers: (() => void)[] = [];

  constructor(dir: string, tellRouter: (endedId: string) => void) {
    this.#dir = dir;
    this.#tellRouter = tellRouter;
  }

  async load(): Promise<void> {
    for (const order of await readOrders(this.#dir)) this.hear(order);
  }

  hear(order: StopOrder): void {
    if (this.all.every(({ id }) => id !== order.id)) this.#set([...this.all, order]);
  }

  add(order: StopOrder): Promise<void> {
    this.hear(order);
    return storeOrder(this.#dir, order);
  }

  async end({ id }: StopOrder): Promise<void> {
    await removeOrder(this.#dir, id);
    this.#tellRouter(id);
    this.#set(this.all.filter((order) => order.id !== id));
  }

  onChange(handler: () => void): void {
    this.#handlers.push(handler);
  }

  #set(orders: readonly StopOrder[]): void {
    this.all = orders;
    for (const handler of this.#handlers) handler();
  }
}
