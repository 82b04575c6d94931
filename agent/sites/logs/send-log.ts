import { backOffMs, NO_JITTER, type BackOff } from '../../../src/back-off.ts';
import type { AppId, PeerId } from '../../../src/ids.ts';
import type { Logs } from '../../../src/interfaces/logs.ts';
import type { SiteLinks } from '../../../src/interfaces/site-links.ts';
import type { SiteId } from '../../../src/ledger/sites/site-types.ts';
import type { LogDrainMessage } from '../../../src/monitoring/logs/drain-frame.ts';
import type { LogPosition } from '../../../src/monitoring/logs/position.ts';
import { BATCH_CHARS, BATCH_LINES, logsService } from '../../../src/sites/logs/log-service.ts';
import { UNTIL_STUCK } from '../../lib/chores/chore-types.ts';
import { pause } from '../../lib/waiting/pause.ts';
import type { Chores } from '../../lib/chores/chores.ts';
import { KeptLines, lossNotice } from './kept-lines.ts';

/** The first lines after a new contact go soon. Later ones wait for more, because each batch costs extra bytes. */
const ROUNDS: BackOff = { firstMs: 2_000, maxMs: 60_000 };
/** An app's ring is never synced, so a power cut can lose the lines that are only there. */
const SAVE_MS = 5_000;
const SEND_MS_MAX = 600_000;

export type WantedLog = {
  readonly site: SiteId;
  readonly app: AppId;
  readonly atOffice: string;
  readonly dir: string;
};

export type SendParts = {
  readonly chores: Chores;
  readonly self: PeerId;
  readonly logs: Logs;
  readonly siteLinks: SiteLinks;
};

/** Keeps this host's lines of one app on disk, and sends them to the office. Runs until `until` aborts. */
export async function sendLog(parts: SendParts, wanted: WantedLog, until: AbortSignal): Promise<void> {
  const { self, logs, siteLinks, chores } = parts;
  const kept = await KeptLines.open(wanted.dir);
  const over = new AbortController();
  const signal = AbortSignal.any([until, over.signal]);
  const lines: LogDrainMessage[] = [];
  let position: LogPosition | null = kept.position;
  let chars = 0;
  let rounds = 0;

  const isConnected = (): boolean => siteLinks.contact(wanted.site).isConnected;
  const roundMs = (): number => backOffMs(ROUNDS, rounds, NO_JITTER);
  await using sending = chores.keep({
    name: `send the log lines of app ${wanted.app} to the office`,
    isDue: () => isConnected() && !kept.isEmpty,
    firstMs: roundMs,
    everyMs: roundMs,
    retry: ROUNDS,
    withinMs: UNTIL_STUCK,
    run: async (ended) => {
      rounds += 1;
      while (!kept.isEmpty) await kept.sendOldest((packed) => sendBatch(siteLinks, wanted, packed, ended));
    },
  });
  using _ = siteLinks.onChange(() => {
    if (!isConnected()) rounds = 0;
    sending.wake();
  });

  const save = async (): Promise<void> => {
    chars = 0;
    if (lines.length === 0 || position === null) return;
    const wasEmpty = kept.isEmpty;
    await kept.add(lines.splice(0), position);
    if (wasEmpty) sending.wake();
  };
  await using saving = chores.keep({
    name: `save the log lines of app ${wanted.app}`,
    isDue: () => lines.length > 0,
    withinMs: UNTIL_STUCK,
    run: async (ended) => {
      await pause(SAVE_MS, ended);
      // Only a new start finds the unsaved lines again.
      if (!over.signal.aborted) await save().catch((error: unknown) => over.abort(error));
    },
  });

  const from = new Map(position === null ? [] : [[self, position]]);
  for await (const items of logs.follow(wanted.app, from, 0, signal)) {
    for (const item of items) {
      if (('gap' in item ? item.gap : item.line).peer !== self) continue;
      over.signal.throwIfAborted();
      if ('line' in item) position = { boot: item.boot, seq: item.line.seq };
      const line = 'gap' in item ? lossNotice(item.gap.dropped) : item.line;
      chars += line.text.length;
      if (lines.push(line) >= BATCH_LINES || chars >= BATCH_CHARS) await save();
      else if (lines.length === 1) saving.wake();
    }
  }
  over.signal.throwIfAborted();
}

async function sendBatch(
  links: SiteLinks,
  wanted: WantedLog,
  packed: Buffer,
  signal: AbortSignal,
): Promise<void> {
  const within = AbortSignal.any([signal, AbortSignal.timeout(SEND_MS_MAX)]);
  const { channel } = await links.open(wanted.site, logsService, { app: wanted.atOffice }, within);
  if (!(await channel.end(packed).some(() => true))) throw new Error('The office did not confirm the lines');
}
