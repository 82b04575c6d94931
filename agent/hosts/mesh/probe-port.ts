import { dial } from '../../../outside/dial.ts';
import type { PortState } from '../../../src/hosts/membership/types.ts';

/**
 * Checks whether a TCP port is open. Only a refusal or reset proves that it is closed. Other failures (no route, no
 * response, bad hostname) are inconclusive and reported as `timeout`.
 */
export async function probePort(host: string, port: number, timeoutMs: number): Promise<PortState> {
  const limit = new AbortController();
  // In a busy agent, the timer can run before an answer that has long arrived is read.
  using _ = setTimeout(() => setImmediate(() => limit.abort()), timeoutMs);
  try {
    (await dial(host, port, null, limit.signal)).destroy();
    return 'open';
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === 'ECONNREFUSED' || code === 'ECONNRESET' ? 'refused' : 'timeout';
  }
}
