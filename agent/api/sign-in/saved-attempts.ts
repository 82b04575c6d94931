import type { Logger } from 'pino';
import { z } from 'zod';
import { Attempts } from '../../../src/api/sign-in/attempts.ts';
import { readSecretFile } from '../../lib/files/secret-file.ts';
import { StateFile } from '../../lib/files/state-file.ts';

/** Limits the writes that strangers can cause. A crash forgets the attempts of this long. */
const SAVE_AFTER_MS = 5_000;

const saved = z.object({ savedAt: z.number(), refills: z.array(z.tuple([z.string(), z.number()])) });

export type SavedAttempts = { readonly attempts: Attempts; readonly saveSoon: () => void };

/** Keeps the count of wrong passwords across restarts. */
export function openAttempts(path: string, log: Logger, closing: AbortSignal): SavedAttempts {
  const attempts = load(path, log);
  const file = new StateFile(path, (err) => log.warn({ err }, 'cannot save the count of wrong passwords'));
  let timer: NodeJS.Timeout | null = null;
  const save = (): void => {
    if (timer === null) return;
    clearTimeout(timer);
    timer = null;
    const text = JSON.stringify({ savedAt: Date.now(), refills: attempts.refills(performance.now()) });
    if (closing.aborted) file.saveLast(text);
    else file.save(text);
  };
  closing.addEventListener('abort', save);
  return {
    attempts,
    saveSoon() {
      if (!closing.aborted) timer ??= setTimeout(save, SAVE_AFTER_MS);
    },
  };
}

function load(path: string, log: Logger): Attempts {
  try {
    const text = readSecretFile(path);
    if (text === null) return new Attempts();
    const { savedAt, refills } = saved.parse(JSON.parse(text));
    // A host without a battery may start with a clock that is years behind.
    return new Attempts(refills, performance.now() - Math.max(0, Date.now() - savedAt));
  } catch (err) {
    log.warn({ err }, 'cannot read the count of wrong passwords');
    return new Attempts();
  }
}
