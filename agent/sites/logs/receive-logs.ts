import type { Duplex } from 'node:stream';
import { readAtMost } from '../../../outside/send.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { AppId } from '../../../src/ids.ts';
import type { Logs } from '../../../src/interfaces/logs.ts';
import type { SiteLinks } from '../../../src/interfaces/site-links.ts';
import type { SiteId } from '../../../src/ledger/sites/site-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import { LINE_BYTES_MAX, splitText } from '../../../src/monitoring/logs/split.ts';
import {
  appsWithDrains,
  BATCH_BYTES_MAX,
  logsPart,
  logsService,
  sitePrefix,
} from '../../../src/sites/logs/log-service.ts';
import { visibleText } from '../../../src/lib/text/visible-text.ts';
import { Counter } from '../../lib/counter.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import { unpackBatch } from './batch.ts';

/** A month of kept lines must not arrive faster than a log drain can pass them on. */
const MS_PER_LINE = 1;
const INVALID_BATCH_MS = 500;
const BATCHES_PER_SITE_MAX = 4;

export type ReceiveParts = { readonly siteLinks: SiteLinks; readonly logs: Logs; readonly view: () => View };

/** Adds the sites' lines to the office's log of the app, from where its log drains take them. */
export function receiveLogs({ siteLinks, logs, view }: ReceiveParts): void {
  const turns = new Semaphore(1);
  const arriving = new Counter<SiteId>();
  siteLinks.orderWith(logsPart, ({ id }) => appsWithDrains(view(), id));
  siteLinks.serve(logsService, async (request, { id, name }, signal) => {
    const app = appsWithDrains(view(), id).find((each) => each === request.app);
    if (app === undefined) throw new PlatformError('forbidden', 'The office did not ask for this log');
    const stream = async (channel: Duplex): Promise<void> => {
      using _ = arriving.hold(id);
      if (arriving.get(id) > BATCHES_PER_SITE_MAX) return;
      const packed = await readBatch(channel);
      await turns.run(signal, async () => {
        const lines = append(logs, app, name, packed);
        await pause(lines === null ? INVALID_BATCH_MS : lines * MS_PER_LINE, signal);
        if (lines !== null) channel.write('\n');
      });
    };
    return { reply: {}, stream };
  });
}

async function readBatch(channel: Duplex): Promise<Buffer> {
  const batch = await readAtMost(channel.iterator({ destroyOnReturn: false }), BATCH_BYTES_MAX);
  if (batch === null) throw new PlatformError('bad_request', 'The batch of log lines is too large');
  return batch;
}

/**
 * Every line begins with its site's name, so one site cannot pose as another.
 * @returns the number of lines, or null if the batch is invalid
 */
export function append(logs: Pick<Logs, 'append'>, app: AppId, site: string, packed: Buffer): number | null {
  const lines = unpackBatch(packed);
  const prefix = sitePrefix(site);
  for (const line of lines ?? []) {
    const timeUs = Math.min(line.timeUs, Date.now() * 1_000);
    for (const piece of splitText(visibleText(line.text), LINE_BYTES_MAX - prefix.length))
      logs.append({ ...line, app, timeUs, text: prefix + piece });
  }
  return lines?.length ?? null;
}
