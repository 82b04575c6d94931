import { z } from 'zod';
import { bytes, count, name, text, type BodySchemas } from '../body-fields.ts';
import type { NotifyBody } from './notify-types.ts';

export const TOLD_CHARS_MAX = 500;

const line = text(TOLD_CHARS_MAX).nullable();

export const notifyBodies: BodySchemas<NotifyBody> = {
  'notify.add': z.object({ channel: name, url: bytes, past: z.array(name) }),
  'notify.heartbeat': z.object({ channel: name, url: bytes }),
  'notify.remove': z.object({ channel: name }),
  'notify.told': z.object({
    channel: name,
    subject: name,
    told: z.object({
      serial: count,
      outages: count,
      isOpen: z.boolean(),
      title: line,
      error: line,
      refused: text(TOLD_CHARS_MAX).exactOptional(),
      occasion: name.exactOptional(),
    }),
  }),
};
