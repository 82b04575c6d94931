/* The process in which an agent calls the CLI's library for a user. See `agent/api/installs/installs.ts`. */
import { once } from 'node:events';
import type { Order, Outcome } from '../../../src/api/install-messages.ts';

// The agent is gone.
process.on('disconnect', () => process.exit(1));

const [order] = (await once(process, 'message')) as [Order];
process.send?.(await carryOut(), () => process.exit(0));

async function carryOut(): Promise<Outcome> {
  if (order.tag === 'catalogue') {
    const { listCatalogue } = await import('../deploys/catalogue/list-catalogue.ts');
    return { tag: 'succeeded', result: listCatalogue() };
  }
  const { runOrder } = await import('./run-order.ts');
  return runOrder(order);
}
