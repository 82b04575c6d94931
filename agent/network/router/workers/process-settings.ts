import type { RouterSettings } from '../settings.ts';

/**
 * Dividing these limits keeps the total load on a dyno and the host the same. The limit on waiting requests stays whole,
 * because one process may receive all of a browser's requests.
 */
const DIVIDED = [
  'inFlightPerDynoMax',
  'upgradesPerDynoMax',
  'handshakesMax',
  'clientConnectionsMax',
  'dynoClosesMax',
] as const;

/** Each process closes connections early, so that the others get their share. */
const CAPPED = [
  // Another process may be waiting for the dyno's only thread.
  ['dynoReuseMs', 100],
  // One process may have accepted all busy clients.
  ['busyClientRequests', 1_000],
] as const;

/** The settings for one of the router's processes. */
export function processSettings(settings: RouterSettings, processes: number): RouterSettings {
  if (processes === 1) return settings;
  const own = { ...settings };
  for (const name of DIVIDED) own[name] = Math.max(1, Math.floor(settings[name] / processes));
  for (const [name, cap] of CAPPED) own[name] = Math.min(settings[name], cap);
  return own;
}
