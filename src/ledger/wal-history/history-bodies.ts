import { z } from 'zod';
import { BACKUP_ERROR_LENGTH_MAX, backupTarget } from '../backups/backup-bodies.ts';
import { app, bytes, count, matching, peer, text, type BodySchemas } from '../body-fields.ts';
import type { HistoryBody } from './history-types.ts';

const store = z.object({
  id: matching<string>(/^[0-9a-f]{16}$/),
  keeper: peer,
  target: backupTarget,
  key: bytes.nullable(),
});

export const historyBodies: BodySchemas<HistoryBody> = {
  'history.set': z.object({
    server: app,
    wish: z.object({
      isOn: z.boolean(),
      target: backupTarget.nullable(),
      days: count.min(1),
      budgetMiB: count.nullable(),
    }),
  }),
  'history.report': z.object({
    server: app,
    report: z.object({ stores: z.array(store), problem: text(BACKUP_ERROR_LENGTH_MAX).nullable() }),
  }),
};
