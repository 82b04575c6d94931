import { createHash } from 'node:crypto';

/**
 * A per-peer loopback address in 127.64.0.0/10. Internal port numbers are the same on every peer, so routers that share
 * a host need different addresses to listen on.
 * @param owner identifies the peer's data directory
 */
export function ownLoopback(owner: string): string {
  const hash = createHash('sha256').update(owner).digest();
  const [second = 0, third = 0, fourth = 0] = hash;
  return `127.${64 + (second % 64)}.${third}.${1 + (fourth % 254)}`;
}
