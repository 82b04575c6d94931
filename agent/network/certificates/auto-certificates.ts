/*
 * How an automatic certificate is issued:
 *
 * 1. `acme.set` selects the certificate authority and `acm.set` enables an app (`src/ledger/domains/decide-acm.ts`).
 *    Each hostname becomes a permanent duty (`src/ledger/domains/certificate-duties.ts`). The duty's key includes the
 *    request, so a new request starts a new duty immediately.
 * 2. The assigned peer waits here until an order is due (`src/api/certificates/acm.ts`): immediately, or after two thirds of the
 *    current certificate's lifetime. An uploaded certificate is due at most 30 days before it expires.
 * 3. `agent/network/certificates/order-certificate.ts` places the order. An `acme.challenge` adds the challenge to every peer's
 *    route table, and `src/network/routing/answer-challenge.ts` serves it in front of the app.
 *    `agent/network/certificates/await-challenge.ts` checks every live router before validation starts.
 *    Domains with a DNS hook use `agent/network/certificates/dns-hook.ts` instead.
 * 4. `acm.issue` stores the certificate as an ordinary `cert.set` and removes the challenge in one write. After a
 *    failure, `acm.fail` records the reason if it is new, and the order is retried with backoff.
 *
 * A peer that dies mid-order leaves at most a challenge, which expires. The ACME account belongs to the cluster, so the
 * next peer can order again.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { backOffMs } from '../../../src/back-off.ts';
import { asError, PlatformError } from '../../../src/errors.ts';
import { coversName } from '../../../src/lib/names/covers-name.ts';
import type { CertId } from '../../../src/ids.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { findWanted, type WantedCertificate } from '../../../src/ledger/domains/certificate-duties.ts';
import { mustHaveRoom } from '../../../src/ledger/domains/decide-cert.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { ORDER_RETRY, failuresKnown, failureStatus, orderDueAt } from '../../../src/api/certificates/acm.ts';
import { uuidOf } from '../../../src/lib/names/uuids.ts';
import { certName } from '../../../src/api/certificates/sni-endpoint.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { ACME_KEY_NAME } from '../lib/certificates/acme-key-name.ts';
import { certKeyName } from '../lib/certificates/cert-key-name.ts';
import { mustBeGood } from '../lib/certificates/check-certificate.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import { AcmeError } from '../lib/certificates/acme-transport.ts';
import { awaitChallenge } from './await-challenge.ts';
import { orderWithDns, type DnsHookParts } from './dns-hook.ts';
import { orderCertificate } from './order-certificate.ts';
import { revokeExposed } from './revoke-exposed.ts';

export type AutoCertificatesOptions = {
  readonly localPeer: Pick<LocalPeer, 'self' | 'view' | 'peers' | 'command' | 'seal' | 'open'>;
  readonly dir: DnsHookParts['dir'];
  readonly log: Logger;
  /** Wall-clock time in ms. Defaults to the host's clock. */
  readonly now?: () => number;
};

/** One order and the challenge tokens it has received so far. */
type Attempt = {
  readonly wanted: WantedCertificate;
  readonly accountKey: string;
  readonly tokens: Set<string>;
};

/** Authorities allow a few dozen orders a minute per account, and all peers share one account. */
const ORDERS_AT_ONCE = 3;
/** Timers are limited to 24 days, and the host's clock may be adjusted during a sleep. */
export const SLEEP_MS_MAX = 3_600_000;
const CHALLENGE_MS = 3_600_000;
const PUBLISH_MS = 5_000;
const REASON_LENGTH_MAX = 500;

/** Orders each certificate assigned to this peer when it is due, and retries until it is issued. */
export class AutoCertificates {
  readonly #options: AutoCertificatesOptions;
  readonly #turns = new Semaphore(ORDERS_AT_ONCE);
  readonly #now: () => number;

  constructor(options: AutoCertificatesOptions) {
    this.#options = options;
    this.#now = options.now ?? Date.now;
  }

  /**
   * The duty's previous peer may have died at any point, so only a certificate in the ledger counts as done. If two
   * peers order concurrently, both get a certificate and the later one is kept.
   */
  async work(duty: Duty, signal: AbortSignal): Promise<void> {
    const first = this.#find(duty);
    let failures = first === null ? 0 : failuresKnown(first);
    if (failures > 0) await this.#backOff(failures, signal);
    for (;;) {
      signal.throwIfAborted();
      const wanted = this.#find(duty);
      if (wanted === null) return;
      const waitMs = orderDueAt(wanted) - this.#now();
      if (waitMs > 0) {
        await sleep(Math.min(waitMs, SLEEP_MS_MAX), undefined, { signal, ref: false });
        continue;
      }
      const attempt = { wanted, accountKey: this.#accountKey(wanted), tokens: new Set<string>() };
      const error = await this.#turns.run(signal, () => this.#try(attempt, signal));
      failures = error === null ? 0 : failures + 1;
      if (error === null) await this.#revokeFormer(wanted, signal);
      if (error === null || this.#isFilled(duty)) continue;
      await this.#report(attempt, error, failures);
      await this.#backOff(failures, signal);
    }
  }

  async #revokeFormer({ app, cert }: WantedCertificate, signal: AbortSignal): Promise<void> {
    if (cert === null) return;
    await revokeExposed(this.#options, { ...cert, owner: app.id, keyName: certKeyName(cert.id) }, signal);
  }

  #backOff(failures: number, signal: AbortSignal): Promise<void> {
    return sleep(backOffMs(ORDER_RETRY, failures, Math.random()), undefined, { signal, ref: false });
  }

  /** Throws until the data key arrives. That must not be reported as a failure of the domain. */
  #accountKey({ acme }: WantedCertificate): string {
    return this.#options.localPeer.open('cluster', ACME_KEY_NAME, acme.key);
  }

  #find(duty: Duty): WantedCertificate | null {
    return findWanted(this.#options.localPeer.view(), duty);
  }

  /** Whether the order is no longer needed, for example because another peer was faster. */
  #isFilled(duty: Duty): boolean {
    const wanted = this.#find(duty);
    return wanted === null || orderDueAt(wanted) > this.#now();
  }

  /** @returns the error, or null if the certificate was issued */
  async #try(attempt: Attempt, signal: AbortSignal): Promise<Error | null> {
    try {
      await this.#order(attempt, signal);
      return null;
    } catch (error) {
      signal.throwIfAborted();
      return asError(error);
    }
  }

  async #order(attempt: Attempt, signal: AbortSignal): Promise<void> {
    const localPeer = this.#options.localPeer;
    const { wanted, accountKey } = attempt;
    const { acme, app, domain } = wanted;
    const { hostname } = domain;
    if (wanted.cert === null) mustHaveRoom(app);
    this.#options.log.info({ app: app.id, host: hostname }, 'ordering a certificate');
    const order = { ...acme, accountKey, hostname, signal };
    const publish = (token: string, authorization: string): Promise<void> =>
      this.#publish(attempt, token, authorization, signal);
    const { chain, key } = await (wanted.hook === null
      ? orderCertificate({ ...order, publish })
      : orderWithDns(this.#options, wanted.hook, order));
    const { chainPem, keyPem, facts } = mustBeGood(chain, key);
    if (!facts.names.some((name) => coversName(name, hostname))) {
      throw new AcmeError(
        `The certificate authority issued a certificate for the wrong hostnames: ${facts.names.join(', ')}`,
      );
    }
    const cert = certIdOf(wanted);
    await this.#command({
      type: 'acm.issue',
      app: app.id,
      domain: domain.domain,
      cert,
      name: certName(cert),
      chain: chainPem,
      key: localPeer.seal(app.id, certKeyName(cert), keyPem),
      facts,
      over: this.#over(attempt),
    });
    this.#options.log.info({ app: app.id, host: hostname, expiresAt: facts.expiresAt }, 'certificate issued');
  }

  /** Publishes a challenge and waits for every router to serve it, because the authority may reach any of them. */
  async #publish(
    { wanted, tokens }: Attempt,
    token: string,
    authorization: string,
    signal: AbortSignal,
  ): Promise<void> {
    const {
      app,
      domain: { domain, hostname },
    } = wanted;
    tokens.add(token);
    const challenge = { token, authorization, expiresAt: this.#now() + CHALLENGE_MS };
    await this.#command({ type: 'acme.challenge', app: app.id, domain, challenge });
    const routers = this.#options.localPeer
      .peers()
      .flatMap(({ verdict, facts }) => (verdict === 'alive' && facts !== null ? [facts.addrs.http] : []));
    const silent = await awaitChallenge(routers, { hostname, token, authorization }, PUBLISH_MS, signal);
    if (silent.length > 0)
      this.#options.log.warn(
        { host: hostname, routers: silent },
        'some routers are not serving the ACME challenge',
      );
  }

  async #report(attempt: Attempt, err: Error, failures: number): Promise<void> {
    const { app, domain } = attempt.wanted;
    const { log } = this.#options;
    log.warn({ app: app.id, host: domain.hostname, failures, err }, 'certificate order failed');
    const retryAfterMs = err instanceof AcmeError ? err.retryAfterMs : null;
    const notBefore = retryAfterMs === null ? null : this.#now() + retryAfterMs;
    const failure = {
      reason: reasonOf(err, attempt.tokens),
      status: failureStatus(failures),
      notBefore,
    };
    try {
      const over = this.#over(attempt);
      await this.#command({ type: 'acm.fail', app: app.id, domain: domain.domain, failure, over });
    } catch (error) {
      // The domain was removed or ACM was disabled meanwhile. Otherwise the next attempt reports the failure.
      log.debug({ host: domain.hostname, err: error }, 'could not record a failed certificate order');
    }
  }

  /** The challenge tokens to remove: this order's, and expired ones left by earlier orders. */
  #over({ wanted: { app, domain }, tokens }: Attempt): readonly string[] {
    const now = this.#options.localPeer.view().apps.get(app.id);
    const open = now?.acm.domains.get(domain.domain)?.challenges ?? [];
    return open.flatMap(({ token, expiresAt }) =>
      tokens.has(token) || expiresAt < this.#now() ? [token] : [],
    );
  }

  async #command(command: Command): Promise<void> {
    await this.#options.localPeer.command(command, BY_KITH);
  }
}

/** Describes a failure without the order's tokens, so that the same failure always has the same text. */
export function reasonOf(error: Error, tokens: ReadonlySet<string>): string {
  const isExpected = error instanceof AcmeError || error instanceof PlatformError;
  let reason = isExpected
    ? error.message
    : `Unexpected error on the host that ordered the certificate: ${error.message}`;
  for (const token of tokens) reason = reason.replaceAll(token, '…');
  return reason.slice(0, REASON_LENGTH_MAX);
}

/** A renewal keeps the certificate's id. For a first certificate, every peer derives the same unused id. */
function certIdOf({ app, domain: { domain }, cert }: WantedCertificate): CertId {
  if (cert !== null) return cert.id;
  let id = uuidOf('ordered certificate', domain) as CertId;
  while (app.certs.has(id)) id = uuidOf('ordered certificate', id) as CertId;
  return id;
}
