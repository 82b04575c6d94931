import { PlatformError } from '../../errors.ts';

/** Refuses a takeover from a host whose router answers, but has not stopped the dynos. */
export function stillRunning(what: string, host: string): PlatformError {
  return new PlatformError('conflict', `Cannot recover ${what}: "${host}" is on, and may still run the app`, {
    hint: 'Kith could not stop the app there. Start Kith on that host, which loses nothing. Or turn the host off, and try again',
  });
}
