import { staleSessions } from '../../src/ledger/credentials/stale-sessions.ts';
import type { AllServices } from './user-services.ts';
import { sweepIssued } from '../../src/ledger/issued/decide-issued.ts';
import { BY_KITH } from '../lib/by-kith.ts';

/** Spreads the peers out, so that only a few write the same revocation. */
const SPREAD_MS_PER_PEER = 100;

/**
 * Ends the sessions and other passes that a split hid from a revocation or a change of password. A duty could go to an
 * agent that does not know it.
 */
export function endStaleSessions({ localPeer, loop, view, chores, log }: AllServices): void {
  const hasStrays = (): boolean => sweepIssued(loop.state.fold).length > 0;
  chores.keep({
    name: 'end stale sessions',
    watch() {
      const { tokens, credentials, issued, members } = view();
      return [tokens, credentials, issued, members, loop.state.fold.standing.held.size];
    },
    isDue: () => hasStrays() || staleSessions(loop.state.fold, Date.now()).length > 0,
    firstMs: () => Math.random() * view().members.size * SPREAD_MS_PER_PEER,
    retry: { firstMs: 3_000, maxMs: 10_000 },
    async run(signal) {
      if (hasStrays()) {
        await localPeer.command({ type: 'issued.sweep' }, BY_KITH);
        log.warn('ended what a revoked sign-in had issued during a split');
      }
      for (const { token, user } of staleSessions(loop.state.fold, Date.now())) {
        signal.throwIfAborted();
        await localPeer.command({ type: 'token.revoke', token }, BY_KITH);
        log.warn({ user }, 'ended a session whose password or passkey was no longer valid');
      }
    },
  });
}
