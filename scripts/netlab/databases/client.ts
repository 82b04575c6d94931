import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs } from '../laptop/plan.ts';
import { isRefusal, SESSIONS, type Session, type Store } from './sessions.ts';
import type { Attempt } from './verdict.ts';

/** A connection that writes one row after another. Without a timeout, it waits until it is answered or closed. */
export type Writer = {
  readonly name: string;
  readonly url: string;
  readonly timeoutMs: number | null;
  readonly pauseMs?: number;
};

export type Job =
  | { readonly tag: 'prepare' | 'read'; readonly store: Store; readonly url: string }
  | { readonly tag: 'write'; readonly store: Store; readonly writers: readonly Writer[] };

const PAUSE_MS = 100;

/** A database client that runs in a lab host's network namespace and prints JSON lines. It writes until stdin closes. */
const job = JSON.parse(process.argv[2] ?? '') as Job;
if (job.tag === 'write') {
  process.stdin.on('end', () => process.exit(0)).resume();
  process.stdout.on('error', () => process.exit(0));
  await Promise.all(job.writers.map(keepWriting));
} else {
  const session = await SESSIONS[job.store](job.url);
  await session.connect();
  if (job.tag === 'prepare') await session.prepare();
  else process.stdout.write(`${JSON.stringify(await session.read())}\n`);
  session.destroy();
}

async function keepWriting({ name, url, timeoutMs, pauseMs = PAUSE_MS }: Writer): Promise<never> {
  let open: Session | null = null;
  for (;;) {
    const session: Session = open ?? (await SESSIONS[job.store](url));
    const timer = timeoutMs === null ? undefined : setTimeout(session.destroy, timeoutMs);
    try {
      if (open === null) await session.connect();
      open = session;
      const sentAt = monotonicMs();
      const id = `${name}@${Math.round(sentAt)}`;
      const server = await session.write(id);
      print({ writer: name, id, server, sentAt, endedAt: monotonicMs() });
    } catch (error) {
      print({ writer: name, error: String(error), endedAt: monotonicMs() });
      if (!isRefusal(error)) {
        session.destroy();
        open = null;
      }
    }
    clearTimeout(timer);
    await sleep(pauseMs);
  }
}

function print(attempt: Attempt): void {
  process.stdout.write(`${JSON.stringify(attempt)}\n`);
}
