import { z } from 'zod';
import { anywhere, type Area } from '../area.ts';
import { app, count, name, peer } from '../body-fields.ts';
import { ABSENCE_CAUSES, ABSENCES_PER_OP_MAX, type EventBody, type EventCommand } from './event-types.ts';

export const absenceShape = z.object({
  host: peer,
  cause: z.enum(ABSENCE_CAUSES),
  run: name,
  from: z.number(),
  to: z.number(),
  awayMs: z.number().min(0).nullable(),
  times: count,
});

export const eventArea: Area<EventBody, EventCommand> = {
  bodies: {
    'event.note': z.object({
      about: app.nullable(),
      text: z.string(),
      lost: z.object({ copy: name, ms: count }).exactOptional(),
      tookMs: z.int().min(0).exactOptional(),
    }),
    'outage.record': z.object({ absences: z.array(absenceShape).max(ABSENCES_PER_OP_MAX) }),
  },
  // Every op passes through `withEvents`, and these have no other effect.
  folds: { 'event.note': () => ({}), 'outage.record': () => ({}) },
  commands: {
    'event.note': {
      home: anywhere,
      decide: (_fold, { about, text, lost, tookMs }) => [
        {
          parents: [],
          body: {
            kind: 'event.note',
            about,
            text,
            ...(lost && { lost }),
            ...(tookMs !== undefined && { tookMs }),
          },
        },
      ],
    },
    'outage.record': {
      home: anywhere,
      decide: (_fold, { absences }) => [{ parents: [], body: { kind: 'outage.record', absences } }],
    },
  },
};
