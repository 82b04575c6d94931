import { randomUUID } from 'node:crypto';
import type { Logger } from 'pino';
import { volumesById } from '../../src/data/live-copies/held-mirrors.ts';
import type { PeerId } from '../../src/ids.ts';
import type { StopOrders } from '../../src/interfaces/router.ts';
import type { View } from '../../src/ledger/view.ts';
import { writerOf } from '../../src/ledger/volumes/holders.ts';
import { setAside } from '../lib/files/set-aside.ts';
import { damagedOrders } from '../network/router/stops/order-files.ts';

type Parts = {
  readonly dataDir: string;
  readonly self: PeerId;
  readonly view: View;
  readonly orders: Pick<StopOrders, 'add'>;
  readonly log: Logger;
};

/**
 * A stop order that cannot be read may have come from any member, for any volume. So each member gets an order for all
 * of them, which ends as usual: once that member has answered and agrees on whose the volumes are.
 */
export async function replaceDamagedOrders({ dataDir, self, view, orders, log }: Parts): Promise<void> {
  const names = await damagedOrders(dataDir);
  if (names.length === 0) return;
  log.warn({ names }, "a stop order is damaged, so this host's volumes wait until the other hosts answer");
  const volumes = [...volumesById(view.apps).values()]
    .filter((volume) => volume !== null)
    .filter((volume) => volume.place.peer === self || writerOf(volume) === self)
    .map(({ id }) => id);
  const senders = [...view.members.values()].filter(({ peer, state }) => peer !== self && state === 'member');
  try {
    // An order binds this agent even if the disk refuses it. The damaged file then stays for the next.
    await Promise.all(senders.map(({ peer }) => orders.add({ id: randomUUID(), by: peer, volumes })));
    for (const name of names) await setAside(dataDir, name, 'missing');
  } catch (err) {
    log.warn({ err }, 'failed to replace a damaged stop order');
  }
}
