import { hash } from 'node:crypto';

/** The config var that makes an app a service of a project. */
export const MARKER_VAR = 'KITH_COMPOSE';
/** Set once a service that runs once has succeeded, and removed when it must run again. */
export const COMPLETED_VAR = 'KITH_COMPOSE_COMPLETED';

/** How the marker records a value. */
export function fingerprint(value: unknown): string {
  return hash('sha256', JSON.stringify(value ?? null)).slice(0, 12);
}
