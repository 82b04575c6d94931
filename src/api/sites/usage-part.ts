import { z } from 'zod';
import type { LinkPart } from '../../interfaces/site-links.ts';
import { plainLine } from '../../lib/text/plain-text.ts';
import type { UsageReport } from '../../data/backup-sites/usage-types.ts';

export const FAULT_LENGTH_MAX = 500;

const bytes = z.int().min(0);
export const usageShape = z.object({
  usedBytes: bytes,
  deletedBytes: bytes,
  quotaBytes: bytes,
  roomBytes: bytes,
});

/** This part has only a report, so an office cannot change its quota or the delay of deletions. */
export const USAGE_PART: LinkPart<null, UsageReport> = {
  name: 'backups',
  purposes: ['backups'],
  order: z.null(),
  report: z.object({
    usage: usageShape.nullable(),
    fault: z
      .string()
      .max(FAULT_LENGTH_MAX)
      .transform((text) => plainLine(text, FAULT_LENGTH_MAX))
      .nullable(),
  }),
};
