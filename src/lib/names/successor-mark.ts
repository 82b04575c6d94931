import { createHash } from 'node:crypto';

/**
 * The digits that end the name of a CA that replaced a stolen one. They tell a theft from a reinstalled host.
 * Anyone can copy them, so they are a reason to stop, and never to trust.
 */
export function successorMark(cluster: string): string {
  return createHash('sha256').update(cluster).digest('hex').slice(0, 8);
}
