import { setTimeout as sleep } from 'node:timers/promises';
import { backOffMs, type BackOff } from '../../../../src/back-off.ts';
import type { AppPath } from '../../../../src/api/client.ts';
import { ApiError, CliError } from '../../line/cli-error.ts';
import type { Client } from '../../api/client.ts';
import { SseParser } from '../../api/sse.ts';

export type LogQuery = {
  readonly lines: number;
  readonly tail: boolean;
  readonly source?: string | undefined;
  readonly dyno?: string | undefined;
};

// Peers send a keep-alive comment at least this often.
const SILENCE_MS = 90_000;
const RETRY_MS_DEFAULT = 1_000;
/** A tail gives up after this many consecutive failed attempts, which takes about a minute. */
const TRIES_MAX = 15;
const RETRY: BackOff = { firstMs: RETRY_MS_DEFAULT, maxMs: 5_000 };

/**
 * Yields batches of log lines. If a tail loses its connection, it resumes the same session after the last line received. It opens
 * a new session if the peer no longer knows the old one.
 * @param onLost called for each lost connection
 */
export async function* streamLog(
  api: Client,
  appPath: AppPath,
  query: LogQuery,
  onLost: (reason: string) => void,
): AsyncGenerator<readonly string[]> {
  let url: string | null = await openSession(api, appPath, query);
  let lastId: string | null = null;
  let retryMs = RETRY_MS_DEFAULT;
  for (let tries = 1; ; tries += 1) {
    const parser = new SseParser();
    try {
      url ??= await openSession(api, appPath, query);
      const headers = {
        accept: 'text/event-stream',
        ...(lastId === null ? {} : { 'last-event-id': lastId }),
      };
      const response = await api.stream(url, { headers, timeoutMs: SILENCE_MS });
      response.setEncoding('utf8');
      for await (const text of response) {
        const events = parser.push(String(text));
        if (events.length === 0) continue;
        // Record the position before yielding, in case the consumer stops reading.
        lastId = events.at(-1)?.id ?? lastId;
        tries = 0;
        yield events.flatMap(({ lines }) => lines);
      }
      if (!query.tail) return;
      retryMs = parser.retryMs ?? RETRY_MS_DEFAULT;
    } catch (error) {
      if (!query.tail || tries >= TRIES_MAX || !isPassing(error)) throw error;
      // Retrying cannot help if the peer refuses a new session, as for a deleted app.
      if (url === null && error instanceof ApiError && error.status < 500) throw error;
      onLost(reasonOf(error));
      if (error instanceof ApiError) url = null;
      retryMs = backOffMs(RETRY, tries + 1, Math.random());
    }
    await sleep(retryMs);
  }
}

async function openSession(api: Client, appPath: AppPath, query: LogQuery): Promise<string> {
  const session = await api.post(`${appPath}/log-sessions`, query);
  return session.logplex_url;
}

/** A restarted peer calls the session expired, and Node calls a broken connection "aborted". Neither helps the reader. */
function reasonOf(error: unknown): string {
  const isTelling = error instanceof CliError && !(error instanceof ApiError && error.status === 404);
  return isTelling ? error.message : 'Lost the connection to the agent';
}

/** Whether a retry can help: a lost connection, a server error, or a session unknown to a restarted peer. */
function isPassing(error: unknown): boolean {
  if (error instanceof ApiError) return error.status === 404 || error.status === 403 || error.status >= 500;
  return error instanceof CliError || (error instanceof Error && 'code' in error);
}
