import { resolveOutside } from '../../outside/resolve-outside.ts';
import { PlatformError } from '../../src/errors.ts';
import type { Place } from '../../src/place.ts';
import type { ApiRequest } from './api.ts';

/**
 * Rejects a forbidden address now, so that the user sees the error. Every connection checks it again. A hostname that
 * does not resolve is accepted, since it may resolve later.
 */
export async function mustLeadOutside(
  request: ApiRequest,
  { host, port }: Place,
  signal?: AbortSignal,
): Promise<void> {
  try {
    await resolveOutside(host, port, { allowed: request.view().allowedNetworks }, signal);
  } catch (error) {
    if (error instanceof PlatformError) throw error;
    request.api.log.debug({ host, err: error }, 'cannot resolve hostname');
  }
}
