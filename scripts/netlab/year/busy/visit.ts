/* Sends writes at a fixed rate, whether or not earlier ones are answered, until stdin closes. Prints each as a line. */
import { setTimeout as sleep } from 'node:timers/promises';
import { appRequest } from '../../../lib/app-request.ts';
import { monotonicMs } from '../../laptop/plan.ts';
import type { Visit } from './verdict.ts';

export type Tour = {
  readonly perSecond: number;
  /** In each turn, every writer uses the next of its URLs, which look like `http://APP@ROUTER/PATH`. */
  readonly writers: Readonly<Record<string, readonly string[]>>;
  /** The visitors' own addresses. */
  readonly from: readonly string[];
};

/** A visitor leaves after this time. */
const PATIENCE_MS = 10_000;

const { perSecond, writers, from } = JSON.parse(process.argv[2] ?? '') as Tour;
const beganAt = monotonicMs();
process.stdin.resume();
process.stdout.on('error', () => process.exit(0));
for (let turn = 0; !process.stdin.readableEnded; await sleep(Math.max(0, dueAt(turn) - monotonicMs()))) {
  // A loaded machine wakes this program late, which must not lower the rate.
  for (const now = monotonicMs(); dueAt(turn) <= now; turn += 1)
    for (const [writer, urls] of Object.entries(writers))
      void visit(writer, turn, urls[turn % urls.length] ?? '');
}

function dueAt(turn: number): number {
  return beganAt + (turn * 1_000) / perSecond;
}

async function visit(writer: string, turn: number, url: string): Promise<void> {
  const { username: app, hostname, pathname } = new URL(url);
  const [id, sentAt] = [`visit-${Math.round(beganAt)}-${turn}`, monotonicMs()];
  const signal = AbortSignal.timeout(PATIENCE_MS);
  const { status, body } = await appRequest(url, app, pathname, {
    method: 'POST',
    body: JSON.stringify([id]),
    signal,
    localAddress: from[turn % from.length],
  });
  const why = signal.aborted
    ? 'no answer'
    : `${status} ${/<title>(.*)</.exec(body)?.[1] ?? body.slice(0, 100)}`;
  const outcome = status === 200 ? { server: body } : { error: `${why} at ${hostname}` };
  const line: Visit = { writer, id, sentAt, endedAt: monotonicMs(), ...outcome };
  process.stdout.write(`${JSON.stringify(line)}\n`);
}
