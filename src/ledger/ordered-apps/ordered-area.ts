import { atApp, type Area } from '../area.ts';
import type { Duty } from '../duty.ts';
import { writtenBy } from '../register.ts';
import { linksOf } from '../sites/links.ts';
import { recordOrdered } from './decide-ordered.ts';
import { orderedBodies } from './ordered-bodies.ts';
import type { OrderedBody, OrderedCommand } from './ordered-types.ts';

export const orderedArea: Area<OrderedBody, OrderedCommand> = {
  bodies: orderedBodies,
  folds: {
    'app.ordered': (app, op, { record }) => app.set({ ordered: writtenBy(op, app.state.ordered, record) }),
  },
  commands: { 'app.ordered': { home: atApp, decide: recordOrdered } },
  // The key stays the same across orders, so that the duty stays with the host that has a partial download.
  duties: (view) =>
    linksOf(view)
      .filter(({ side, purpose }) => side === 'site' && purpose === 'apps')
      .map(({ id }): Duty => ({
        kind: 'orders',
        key: `orders/${id}`,
        needsDisk: true,
        storesBlobs: true,
      })),
};
