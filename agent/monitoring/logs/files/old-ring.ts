import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { AppId, PeerId } from '../../../../src/ids.ts';
import { jsonOrNull } from '../../../../src/lib/text/json-or-null.ts';
import { formatLogLine } from '../../../../src/monitoring/logs/format.ts';
import { LogPage } from '../../../../src/monitoring/logs/page.ts';
import type { StoredLine } from '../../../../src/monitoring/logs/rows.ts';
import { parseNumberedLine } from '../../../../src/monitoring/logs/wire.ts';
import { readOrEmpty } from '../../../lib/files/disk.ts';
import { RING_LINES } from '../ring.ts';
import type { AppFiles } from './app-files.ts';
import { syncFolder } from '../../../../outside/replace.ts';

const NAMES = ['previous.jsonl', 'current.jsonl'];
/** Each of the files held up to two rings. */
const LINES_MAX = 4 * RING_LINES;

/**
 * Hands the lines of an older agent's files to the lanes, and returns the app's latest lines. There may be segments
 * already, after a crash at this step or a return to the older version.
 */
export async function takeOldRing(files: AppFiles, app: AppId, peer: PeerId): Promise<readonly StoredLine[]> {
  const texts = await Promise.all(NAMES.map((name) => readOrEmpty(join(files.dir, name))));
  const lines = [...(await files.latest(LINES_MAX))];
  const known = new Set(lines.map(formatLogLine));
  const pages: LogPage[] = [];
  let seq = files.takenSeq;
  for (const row of texts.join('\n').split('\n')) {
    const line = parseNumberedLine(jsonOrNull(row), app, peer);
    if (line === null || known.has(formatLogLine(line))) continue;
    // Log drains go on from these numbers.
    seq = Math.max(seq + 1, line.seq);
    if (pages.length === 0) files.beginAt(seq);
    while (pages.at(-1)?.add(seq, line) !== true) pages.push(new LogPage(Buffer.alloc(0)));
    lines.push({ ...line, seq });
  }
  files.take(pages, 'force');
  return lines;
}

export async function replaceOldRing(files: AppFiles): Promise<void> {
  await files.write({ isDurable: true });
  await syncFolder(files.dir);
  for (const name of NAMES) await rm(join(files.dir, name), { force: true });
}
