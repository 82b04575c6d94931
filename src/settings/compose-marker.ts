import { hash } from 'node:crypto';

/** The config var that makes an app a service of a project. */
export const MARKER_VAR = 'KITH_COMPOSE';

/** How the marker records a value. */
export function fingerprint(value: unknown): string {
  return hash('sha256', JSON.stringify(value ?? null)).slice(0, 12);
}
