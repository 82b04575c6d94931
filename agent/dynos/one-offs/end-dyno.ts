import type { Logger } from 'pino';
import { R12, R16 } from '../../../src/dynos/life/error-lines.ts';
import type { Runtime } from '../../../src/interfaces/runtime.ts';

/** How to stop a dyno gracefully before resorting to SIGKILL. */
export type EndPlan = {
  readonly signal: 'SIGHUP' | 'SIGTERM';
  readonly times: number;
  /** Delay after each signal. */
  readonly everyMs: number;
  /** Lines for the app's log: `asking` with each signal, `late` if the dyno survives them all. */
  readonly asking: string;
  readonly late: string;
};

/** The client disconnected. https://devcenter.heroku.com/articles/error-codes#r16-detached */
export const HANG_UP: EndPlan = {
  signal: 'SIGHUP',
  times: 4,
  everyMs: 5_000,
  asking: 'Client connection closed. Sending SIGHUP to all processes',
  late: R16,
};

/** No client attached in time. https://devcenter.heroku.com/articles/error-codes#r13-attach-error */
export const ABSENT: EndPlan = { ...HANG_UP, asking: 'No client attached. Sending SIGHUP to all processes' };

/** A shell ignores SIGTERM, and the app would be down for as long as its volume waits for the shell. */
export const GIVE_WAY: EndPlan = {
  ...HANG_UP,
  times: 1,
  asking: 'Its host is shutting down. Sending SIGHUP to all processes',
};

export const STOP: EndPlan = {
  signal: 'SIGTERM',
  times: 1,
  everyMs: 30_000,
  asking: 'Stopping all processes with SIGTERM',
  late: R12,
};

type Parts = {
  readonly send: (signal: Parameters<Runtime['signal']>[1]) => Promise<void>;
  readonly say: (text: string) => void;
  readonly log: Logger;
};

/**
 * Stops a dyno: sends the plan's signals, then repeats SIGKILL until the dyno exits.
 * @param over aborts when the dyno exits or the agent shuts down
 */
export async function endDyno({ send, say, log }: Parts, plan: EndPlan, over: AbortSignal): Promise<void> {
  const ask = async (signal: Parameters<typeof send>[0]): Promise<void> => {
    try {
      await send(signal);
    } catch (err) {
      log.warn({ signal, err }, 'failed to signal one-off dyno');
    }
    await pause(plan.everyMs, over);
  };
  for (let i = 0; i < plan.times && !over.aborted; i += 1) {
    say(plan.asking);
    await ask(plan.signal);
  }
  if (over.aborted) return;
  say(plan.late);
  say('Stopping remaining processes with SIGKILL');
  while (!over.aborted) await ask('SIGKILL');
}

/** Resolves after `ms`, or as soon as `over` aborts. */
function pause(ms: number, over: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      clearTimeout(timer);
      over.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, ms).unref();
    over.addEventListener('abort', done, { once: true });
    if (over.aborted) done();
  });
}
