/* The process in which an agent runs the CLI's code for a user. See `agent/api/installs/installs.ts`. */
import { once } from 'node:events';
import type { Order, Report } from '../../../src/api/install-messages.ts';

// The agent is gone.
process.on('disconnect', () => process.exit(1));

const [order] = (await once(process, 'message')) as [Order];
process.send?.(await carryOut(), () => process.exit(0));

async function carryOut(): Promise<Report> {
  if (order.tag === 'catalogue') {
    const { listCatalogue } = await import('../catalogue/list-catalogue.ts');
    return { tag: 'catalogue', entries: listCatalogue() };
  }
  const { runInstall } = await import('./run-install.ts');
  return { tag: 'state', state: await runInstall(order) };
}
