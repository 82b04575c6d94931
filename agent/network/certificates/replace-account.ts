import type { Logger } from 'pino';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { needsNewKey } from '../../../src/ledger/authorities/authority-duties.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { ACME_KEY_NAME } from '../lib/certificates/acme-key-name.ts';
import { isFinalRefusal, withAcme } from '../lib/certificates/acme-transport.ts';
import { freshKey } from './order-certificate.ts';

type Parts = {
  readonly localPeer: Pick<LocalPeer, 'view' | 'command' | 'seal' | 'open'>;
  readonly log: Logger;
};

/**
 * Closes the ACME account whose key a stolen host has (RFC 8555 7.3.6), because its recent validations would let the
 * thief order certificates. The old key stays in the ledger until then, so that any peer can resume.
 * The new key restarts all certificate duties, and their first order opens its account.
 */
export async function replaceAccount({ localPeer, log }: Parts, signal: AbortSignal): Promise<void> {
  const view = localPeer.view();
  const { acme } = view;
  if (acme === null || !needsNewKey(view, acme)) return;
  const accountKey = localPeer.open('cluster', ACME_KEY_NAME, acme.key);
  const key = localPeer.seal('cluster', ACME_KEY_NAME, await freshKey());
  try {
    await withAcme({ ca: acme.ca, signal }, async ({ Client }) => {
      const client = new Client({ directoryUrl: acme.directory, accountKey });
      await client.createAccount({ onlyReturnExisting: true });
      await client.updateAccount({ status: 'deactivated' });
    });
  } catch (err) {
    if (!isFinalRefusal(err)) throw err;
    log.warn({ err }, 'old ACME account is unknown, already closed, or cannot be closed');
  }
  await localPeer.command({ type: 'acme.replace', key }, BY_KITH);
}
