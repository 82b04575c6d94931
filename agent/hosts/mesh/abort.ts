/**
 * Aborts a connection or stream in any state. libp2p's `abort` notifies the remote side first and throws if that side
 * has already closed. That error is harmless and must not crash the agent.
 */
export function abortQuietly(target: { abort(error: Error): void }, reason: string | Error): void {
  try {
    target.abort(typeof reason === 'string' ? new Error(reason) : reason);
  } catch {
    // Already closed.
  }
}
