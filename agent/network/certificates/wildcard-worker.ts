import { setTimeout as sleep } from 'node:timers/promises';
import { backOffMs } from '../../../src/back-off.ts';
import { ORDER_RETRY, wildcardDueAt } from '../../../src/api/certificates/acm.ts';
import { asError } from '../../../src/errors.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { HTTPS_KEY_NAME } from '../../../src/ledger/https/cluster-domain.ts';
import { wildcardDuties, wildcardFailure } from '../../../src/ledger/https/https-duties.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { ACME_KEY_NAME } from '../lib/certificates/acme-key-name.ts';
import { mustBeGood } from '../lib/certificates/check-certificate.ts';
import { sealPair } from '../lib/certificates/seal-pair.ts';
import { AcmeError } from '../lib/certificates/acme-transport.ts';
import { reasonOf, SLEEP_MS_MAX } from './auto-certificates.ts';
import { orderWithDns, type DnsHookParts } from './dns-hook.ts';
import { revokeExposed } from './revoke-exposed.ts';

type Parts = DnsHookParts & { readonly localPeer: Pick<LocalPeer, 'command' | 'seal'> };

/** Orders and renews the certificate of a public cluster domain. If two peers do so at once, the later one is kept. */
export async function keepWildcard(parts: Parts, duty: Duty, signal: AbortSignal): Promise<void> {
  const { localPeer, log } = parts;
  const pause = (ms: number): Promise<void> => sleep(ms, undefined, { signal, ref: false });
  let failures = wildcardFailure(localPeer.view()) === null ? 0 : 1;
  if (failures > 0) await pause(backOffMs(ORDER_RETRY, failures, Math.random()));
  while (wildcardDuties(localPeer.view()).some(({ key }) => key === duty.key)) {
    const waitMs = wildcardDueAt(localPeer.view()) - Date.now();
    if (waitMs > 0) {
      await pause(Math.min(waitMs, SLEEP_MS_MAX));
      continue;
    }
    try {
      await order(parts, signal);
      // On a host whose clock is far ahead, each new certificate seems due at once.
      failures = wildcardDueAt(localPeer.view()) > Date.now() ? 0 : failures + 1;
    } catch (err) {
      signal.throwIfAborted();
      failures += 1;
      log.warn({ failures, err }, 'wildcard certificate order failed');
      await report(parts, duty, asError(err));
    }
    if (failures > 0) await pause(backOffMs(ORDER_RETRY, failures, Math.random()));
  }
}

async function order(parts: Parts, signal: AbortSignal): Promise<void> {
  const { localPeer } = parts;
  const { acme, https } = localPeer.view();
  const { domain, hook } = https;
  if (acme === null || domain === null || hook === null) return;
  const hostname = `*.${domain.name}`;
  const accountKey = localPeer.open('cluster', ACME_KEY_NAME, acme.key);
  const { chain, key } = await orderWithDns(parts, hook, { ...acme, accountKey, hostname, signal });
  const { chainPem, keyPem, facts } = mustBeGood(chain, key);
  if (!facts.names.includes(hostname))
    throw new AcmeError(`The certificate authority issued a certificate without "${hostname}"`);
  const wildcard = { name: domain.name, ask: domain.by, pair: sealPair(localPeer, chainPem, keyPem) };
  await localPeer.command({ type: 'https.issue', wildcard }, BY_KITH);
  if (https.wildcard === null) return;
  const former = https.wildcard.pair;
  await revokeExposed(
    parts,
    { chain: former.cert, key: former.key, owner: 'cluster', keyName: HTTPS_KEY_NAME },
    signal,
  );
}

async function report({ localPeer }: Parts, duty: Duty, error: Error): Promise<void> {
  const retryAfterMs = error instanceof AcmeError ? error.retryAfterMs : null;
  const notBefore = retryAfterMs === null ? null : Date.now() + retryAfterMs;
  const failure = { duty: duty.key, reason: reasonOf(error, new Set()), notBefore };
  await localPeer.command({ type: 'https.fail', failure }, BY_KITH);
}
