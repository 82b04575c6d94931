import { z } from 'zod';
import { anywhere, type Area } from '../area.ts';
import { text, user } from '../body-fields.ts';
import { setZone } from './decide-zone.ts';
import { applyZone } from './fold-zones.ts';
import type { ZoneBody, ZoneCommand } from './zone-types.ts';

export const zoneArea: Area<ZoneBody, ZoneCommand> = {
  bodies: { 'zone.set': z.object({ zone: text(253), user: user.nullable(), isSet: z.boolean() }) },
  folds: { 'zone.set': ({ zones }, op, body) => ({ zones: applyZone(zones, op, body) }) },
  commands: { 'zone.set': { home: anywhere, decide: setZone } },
};
