import { createHash } from 'node:crypto';
import pino from 'pino';
import { RingStore } from '../../../agent/monitoring/logs/ring-store.ts';
import type { AppId, PeerId } from '../../../src/ids.ts';
import type { NewLine } from '../../../src/monitoring/logs/page.ts';

/** At this pace, three hosts log ten million lines in six days. */
export const LINE_MS = 150;
export const NEEDLE = 'KeyError';
const NEEDLE_EVERY = 20_000;
const BATCH_LINES = 20_000;

/** Writes a shop's lines with the agent's own code, while no agent runs. Returns how many contain `NEEDLE`. */
export async function storeLog(dir: string, app: AppId, lines: number, endMs: number): Promise<number> {
  await using store = await RingStore.open({
    dir,
    self: 'bench' as PeerId,
    log: pino({ level: 'warn' }),
    now: Date.now,
    retentionMs: () => 7 * 86_400_000,
    laneLimits: { burstBytes: Infinity },
  });
  let packed = Promise.resolve();
  for (let first = 0; first < lines; first += BATCH_LINES) {
    const ids = createHash('shake128', { outputLength: 8 * BATCH_LINES })
      .update(`${first}`)
      .digest('hex');
    for (let n = first; n < Math.min(lines, first + BATCH_LINES); n += 1) {
      const { source, process, text } = lineOf(n, ids.slice(16 * (n - first), 16 * (n - first) + 32));
      store.append({
        app,
        timeUs: (endMs - (lines - n) * LINE_MS) * 1_000 + (n % 997),
        source,
        process,
        text,
      });
    }
    await Promise.all([store.flush(), packed]);
    packed = store.collect();
  }
  await packed;
  return Math.ceil(lines / NEEDLE_EVERY);
}

function lineOf(n: number, id: string): Omit<NewLine, 'timeUs'> {
  const [path, ms] = [`/items/${(n * 7_919) % 10_007}`, (n * 31) % 211];
  if (n % NEEDLE_EVERY === 0) return { source: 'app', process: 'web.1', text: `${NEEDLE}: 'price'` };
  if (n % 2 === 1)
    return {
      source: 'app',
      process: 'web.1',
      text: `INFO Completed GET ${path} for user ${n % 5_003} in ${ms}ms`,
    };
  const text = `at=info method=GET path="${path}" host=shop.example.com request_id=${id} fwd="192.0.2.${n % 251}" dyno=web.1 connect=0ms service=${ms}ms status=200 bytes=${n % 9_973} protocol=https`;
  return { source: 'heroku', process: 'router', text };
}
