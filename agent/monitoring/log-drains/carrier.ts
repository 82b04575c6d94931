import type { Logger } from 'pino';
import { certificateProblem } from '../../../outside/trusted-context.ts';
import type { UrlRules } from '../../../src/lib/outside/url-rules.ts';
import { parseLogDrainUrl, type LogDrainTarget } from '../../../src/lib/names/log-drain-url.ts';
import { explain, messageOf, PlatformError } from '../../../src/errors.ts';
import type { AppId } from '../../../src/ids.ts';
import { certificateText } from '../../../src/monitoring/logs/drain-frame.ts';
import type { LogDrainCursor } from '../../../src/monitoring/logs/drain-cursor.ts';
import type { Logs } from '../../../src/interfaces/logs.ts';
import { LogDrainQueue } from './drain-queue.ts';
import { sendByHttp } from './http-sender.ts';
import type { OnResult, Patience } from './sender.ts';
import { sendBySyslog } from './syslog-sender.ts';

/** Minimum interval between delivery errors in the app's log. Otherwise every retry would add one. */
const TROUBLE_LINE_MS = 600_000;

export type CarriedLogDrain = {
  readonly app: AppId;
  /** Decrypted. */
  readonly url: string;
  readonly token: string;
  /** Wall-clock ms. Earlier lines are not sent. */
  readonly createdAt: number;
  /** Restricts the addresses that the URL may point to; null allows all. */
  readonly rules: UrlRules | null;
};

export type CarrierParts = {
  readonly logs: Logs;
  /** Where to start. Advances as messages are delivered. */
  readonly cursor: LogDrainCursor;
  readonly onResult: OnResult;
  readonly log: Logger;
} & Patience;

/** Forwards an app's log to one receiver until `signal` aborts. Resolves once nothing is in flight. */
export async function carryLogDrain(
  drain: CarriedLogDrain,
  parts: CarrierParts,
  signal: AbortSignal,
): Promise<void> {
  const { logs, cursor, onResult } = parts;
  const target = parseLogDrainUrl(drain.url);
  const queue = new LogDrainQueue(cursor);
  const { app, token, rules } = drain;
  let saidAt = -Infinity;
  const onFailure = (error: unknown): void => {
    const text = troubleText(error, target);
    onResult(text ?? (messageOf(error) || 'The receiver is unreachable'));
    if (text === null || performance.now() - saidAt < TROUBLE_LINE_MS) return;
    saidAt = performance.now();
    logs.append({ app, source: 'heroku', process: 'logplex', text });
  };
  // If either filling or sending fails, stop the other.
  const over = new AbortController();
  const within = AbortSignal.any([signal, over.signal]);
  const end = (): void => over.abort();
  const sender = { ...parts, queue, token, rules, onFailure };
  const filling = fill(queue, drain, parts, within);
  const sending =
    target.via === 'syslog' ? sendBySyslog(target, sender, within) : sendByHttp(target, sender, within);
  await Promise.all([filling.finally(end), sending.finally(end)]);
}

async function fill(
  queue: LogDrainQueue,
  { app, createdAt }: CarriedLogDrain,
  { logs, cursor }: CarrierParts,
  signal: AbortSignal,
): Promise<void> {
  const from = new Map(cursor.positions);
  for await (const items of logs.follow(app, from, createdAt * 1_000, signal)) {
    for (const item of items) {
      if ('gap' in item) queue.lose(item.gap.dropped);
      else await queue.add(item, signal);
    }
  }
}

/** Describes an error for the app's log if users can fix it; otherwise null. */
function troubleText(error: unknown, target: LogDrainTarget): string | null {
  if (error instanceof PlatformError) return explain(error);
  const reason = certificateProblem(error);
  return reason === null ? null : certificateText(reason, placeOf(target));
}

/** The receiver's address without credentials, path or query, which may be secret. */
function placeOf(target: LogDrainTarget): string {
  if (target.via === 'http') return new URL(target.url).origin;
  return `syslog+tls://${target.host}:${target.port}/`;
}
