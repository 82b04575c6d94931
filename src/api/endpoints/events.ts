import { z } from 'zod';
import { EVENT_TYPES } from '../../ledger/events/event-types.ts';
import { get, json } from '../endpoint.ts';
import type { EventRow } from '../monitoring/event.ts';

export const eventsQuery = z.object({
  app: z.string().optional(),
  type: z.enum(EVENT_TYPES).optional(),
  limit: z.coerce.number().int().min(1).default(50),
  since: z.string().optional(),
  until: z.string().optional(),
  fold: z.string().optional(),
});

export const eventEndpoints = {
  list: get('/kith/events', {
    title: 'List recent outages, incidents, failovers, deploys, updates, backups and changes',
    needs: 'user',
    result: json<{ readonly events: readonly EventRow[]; readonly has_more: boolean }>(),
  }),
};
