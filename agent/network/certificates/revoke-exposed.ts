import { X509Certificate } from 'node:crypto';
import type { Logger } from 'pino';
import { backOffMs, type BackOff } from '../../../src/back-off.ts';
import type { LocalPeer, SealOwner } from '../../../src/interfaces/local-peer.ts';
import type { Acme } from '../../../src/ledger/domains/acm-types.ts';
import { isExposed } from '../../../src/ledger/thefts/exposed.ts';
import type { Sealed } from '../../../src/ledger/values.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { AcmeError, isFinalRefusal, withAcme } from '../lib/certificates/acme-transport.ts';

type Parts = { readonly localPeer: Pick<LocalPeer, 'view' | 'open'>; readonly log: Logger };

/** A certificate that has a successor. Its key is sealed under `owner` and `keyName`. */
type Replaced = {
  readonly chain: string;
  readonly key: Sealed;
  readonly owner: SealOwner;
  readonly keyName: string;
};

/** The library's `revokeCertificate` signs only as an account, and the one that ordered the certificate is closed. */
type Signer = {
  readonly http: {
    getResourceUrl(name: string): Promise<string>;
    signedRequest(url: string, payload: object): Promise<{ readonly status: number }>;
  };
};

/** The first wait lets the successor reach all routers. */
const RETRY: BackOff = { firstMs: 3_000, maxMs: 600_000 };
const ATTEMPTS_MAX = 10;
/** RFC 5280 5.3.1. */
const KEY_COMPROMISE = 1;

/** Revokes a replaced certificate if a stolen host has its key. A failure is only logged, and no other peer resumes. */
export async function revokeExposed(
  { localPeer, log }: Parts,
  old: Replaced,
  signal: AbortSignal,
): Promise<void> {
  const view = localPeer.view();
  if (view.acme === null || !isExposed(view, old.key)) return;
  const leaf = new X509Certificate(old.chain);
  const about = { names: leaf.subjectAltName, serial: leaf.serialNumber };
  for (let attempt = 1; attempt <= ATTEMPTS_MAX && !signal.aborted; attempt += 1) {
    await pause(backOffMs(RETRY, attempt, Math.random()), signal);
    try {
      await revoke(view.acme, leaf, localPeer.open(old.owner, old.keyName, old.key), signal);
      log.info(about, 'stolen certificate revoked');
      return;
    } catch (err) {
      log.warn({ ...about, attempt, err }, 'cannot revoke a stolen certificate');
      if (isFinalRefusal(err)) return;
    }
  }
}

/** Signs the request with the certificate's own key (RFC 8555 7.6). */
function revoke(
  { directory, ca }: Acme,
  leaf: X509Certificate,
  key: string,
  signal: AbortSignal,
): Promise<void> {
  return withAcme({ ca, signal }, async ({ Client }) => {
    const { http } = new Client({ directoryUrl: directory, accountKey: key }) as unknown as Signer;
    const payload = { certificate: leaf.raw.toString('base64url'), reason: KEY_COMPROMISE };
    const { status } = await http.signedRequest(await http.getResourceUrl('revokeCert'), payload);
    if (status !== 200) throw new AcmeError(`The certificate authority responded with status ${status}`);
  });
}
