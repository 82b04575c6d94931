import { z } from 'zod';
import type { LinkPart, LinkService } from '../../interfaces/site-links.ts';
import { appOfSubject, isTarget, liveRollouts, planOf } from '../../ledger/rollouts/rollouts.ts';
import type { SiteId } from '../../ledger/sites/site-types.ts';
import type { View } from '../../ledger/view.ts';
import type { AppId } from '../../ids.ts';
import type { LogDrainMessage } from '../../monitoring/logs/drain-frame.ts';

export const BATCH_LINES = 500;
export const BATCH_CHARS = 256 * 1024;
/** JSON writes a character with up to six bytes. */
export const BATCH_BYTES_MAX = 8 * BATCH_CHARS;

/** The order lists the office's ids of the apps whose logs it wants. */
export const logsPart: LinkPart<readonly string[], never> = {
  name: 'logs',
  purposes: ['apps'],
  order: z.array(z.string()),
  report: z.never(),
};

/** After the reply, the site sends one batch and ends. The office answers with one byte once it has logged the lines. */
export const logsService: LinkService<{ readonly app: string }, object> = {
  name: 'logs',
  answeredBy: 'office',
  purposes: ['apps'],
  request: z.object({ app: z.string().max(100) }),
  reply: z.object({}),
};

export const batchShape: z.ZodType<readonly LogDrainMessage[]> = z
  .array(z.unknown())
  .max(BATCH_LINES + 1)
  .pipe(
    z.array(
      z.object({
        timeUs: z.int().min(0),
        source: z.enum(['app', 'heroku']),
        process: z
          .string()
          .regex(/^[!-~]{1,200}$/)
          .catch('unknown'),
        text: z.string().max(10_000),
      }),
    ),
  );

/** Logs cost bytes on the uplink, so a site sends them only for apps with a log drain. */
export function appsWithDrains(view: View, site: SiteId): readonly AppId[] {
  return liveRollouts(view)
    .flatMap(({ subject }) => appOfSubject(view, subject) ?? [])
    .filter(({ id, drains }) => drains.size > 0 && isTarget(planOf(view, id), site))
    .map(({ id }) => id)
    .toSorted();
}

/** How each of a site's lines begins in the office's log. */
export function sitePrefix(name: string): string {
  return `site=${name} `;
}
