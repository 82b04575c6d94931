import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import type { Logger } from 'pino';
import { z } from 'zod';
import { replaceFile } from '../../../outside/replace.ts';
import { momentShape, NO_HISTORY, resumeHistory } from '../../../src/monitoring/metrics/history.ts';
import type { History } from '../../../src/monitoring/metrics/history.ts';
import { thisMoment } from '../lib/this-moment.ts';
import { parseHistory, storedHistory } from '../../../src/monitoring/metrics/stored-history.ts';

const fileShape = z.object({ saved: momentShape, history: z.unknown() });

/** Starts an empty history if the file is missing or damaged. */
export async function loadHistory(path: string, log: Logger): Promise<History> {
  try {
    const json = await promisify(gunzip)(await readFile(path));
    const { saved, history } = fileShape.parse(JSON.parse(json.toString()));
    return resumeHistory(parseHistory(history), saved, thisMoment());
  } catch (err) {
    if ((err as NodeJS.ErrnoException).code !== 'ENOENT')
      log.warn({ err }, 'cannot read the metrics history');
    return NO_HISTORY;
  }
}

/** Only logs a failure: on a full disk, the history continues in memory. */
export async function saveHistory(path: string, history: History, log: Logger): Promise<void> {
  try {
    const bytes = await promisify(gzip)(
      JSON.stringify({ saved: thisMoment(), history: storedHistory(history) }),
    );
    await replaceFile(path, bytes);
  } catch (err) {
    log.warn({ err }, 'cannot save the metrics history');
  }
}
