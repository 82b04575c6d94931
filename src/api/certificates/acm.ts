import type { BackOff } from '../../back-off.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { digest } from '../../ledger/codec.ts';
import { uploadInUse } from '../../ledger/domains/cert-in-use.ts';
import type { Cert } from '../../ledger/domains/cert-types.ts';
import { lacksHook, orderedFor, type WantedCertificate } from '../../ledger/domains/certificate-duties.ts';
import type { Domain } from '../../ledger/domains/domain-types.ts';
import { wildcardFailure } from '../../ledger/https/https-duties.ts';
import type { Https } from '../../ledger/https/https-types.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import type { View } from '../../ledger/view.ts';
import { needsNewOrder } from '../../ledger/authorities/authority-duties.ts';

/** Heroku's status values. Both `failing` and `failed` are retried, unless the certificate cannot be ordered at all. */
export type AcmStatus = 'pending' | 'in-progress' | 'cert issued' | 'failing' | 'failed';
export type AcmStanding = { readonly status: AcmStatus | null; readonly reason: string | null };

const NO_WILDCARD =
  'A wildcard domain requires DNS verification. An admin can set it up: kith certs:dns:set ZONES';

/**
 * The certificate status of a custom domain. The status is null if the app has automatic certificates disabled.
 * `cert issued` has a reason only while an uploaded certificate is in use.
 * @param now wall ms
 * @param refusal why the app may not order this name
 */
export function acmStanding(
  app: App,
  domain: Pick<Domain, 'hostname' | 'domain' | 'cert'>,
  hook: Https['hook'],
  now: number,
  refusal: string | null = null,
): AcmStanding {
  if (!app.acm.on) return { status: null, reason: null };
  const obstacle = refusal ?? (lacksHook(domain, hook) ? NO_WILDCARD : null);
  const order = orderStanding(app, domain, obstacle);
  const upload = uploadInUse(app, domain);
  if (upload === null) return order;
  const inUse = `Your uploaded certificate "${upload.name}" is in use, with the expiry date ${isoTime(upload.facts.expiresAt)}`;
  const dueAt = uploadDueAt(upload);
  if (now >= dueAt || orderedFor(app, domain) !== null)
    return { ...order, reason: order.reason === null ? inUse : `${inUse}. ${order.reason}` };
  const next =
    obstacle === null
      ? `Kith orders an automatic one at ${isoTime(dueAt)}`
      : `Kith cannot replace it. ${obstacle}`;
  return { status: 'cert issued', reason: `${inUse}. ${next}` };
}

function orderStanding(app: App, domain: Pick<Domain, 'domain'>, obstacle: string | null): AcmStanding {
  if (obstacle !== null) return { status: 'failed', reason: obstacle };
  const going = app.acm.domains.get(domain.domain);
  if (going?.failure != null) return { status: going.failure.status, reason: going.failure.reason };
  if (orderedFor(app, domain) !== null) return { status: 'cert issued', reason: null };
  return { status: going === undefined ? 'pending' : 'in-progress', reason: null };
}

/** When the domain's certificate status last changed, in wall-clock ms. */
export function acmChangedAt(app: App, domain: Pick<Domain, 'domain' | 'createdAt'>): number {
  const failedAt = app.acm.domains.get(domain.domain)?.failure?.at ?? 0;
  return Math.max(domain.createdAt, failedAt, orderedFor(app, domain)?.updatedAt ?? 0);
}

/** Renew after two thirds of the lifetime, as CAs recommend, less a jitter of up to a twentieth of the lifetime. */
const RENEWED_AFTER = 2 / 3;
const JITTER = 1 / 20;
const UPLOAD_LEAD_MS_MAX = 30 * 24 * 3_600_000;

/**
 * When the next order is due, in wall-clock ms. Jitter spreads out the renewals of certificates ordered together. It is
 * derived from the certificate, so a peer that takes over the duty computes the same time.
 */
export function orderDueAt({
  app,
  domain,
  cert,
  isStolen = false,
}: Pick<WantedCertificate, 'app' | 'domain' | 'cert' | 'isStolen'>): number {
  const notBefore = app.acm.domains.get(domain.domain)?.failure?.notBefore ?? 0;
  if (cert !== null) return isStolen ? notBefore : Math.max(notBefore, renewalDueAt(cert));
  const upload = uploadInUse(app, domain);
  return upload === null ? notBefore : Math.max(notBefore, uploadDueAt(upload));
}

/** A bought certificate serves for most of its time, and a failing order still leaves weeks to react. */
function uploadDueAt({ facts: { startsAt, expiresAt } }: Cert): number {
  return expiresAt - Math.min(UPLOAD_LEAD_MS_MAX, (expiresAt - startsAt) * (1 - RENEWED_AFTER));
}

/** When the next order for the cluster domain is due, in wall-clock ms. */
export function wildcardDueAt(view: View): number {
  const { domain, wildcard } = view.https;
  const notBefore = wildcardFailure(view)?.notBefore ?? 0;
  if (wildcard === null || wildcard.ask !== domain?.by || needsNewOrder(view, wildcard.pair))
    return notBefore;
  return Math.max(notBefore, renewalDueAt({ chain: wildcard.pair.cert, facts: wildcard.pair }));
}

export function renewalDueAt({
  chain,
  facts: { startsAt, expiresAt },
}: {
  readonly chain: string;
  readonly facts: Pick<Cert['facts'], 'startsAt' | 'expiresAt'>;
}): number {
  const jitter = (parseInt(shortHash(chain), 36) / 36 ** 4) * JITTER;
  return startsAt + (expiresAt - startsAt) * (RENEWED_AFTER - jitter);
}

function shortHash(text: string): string {
  return digest(text).slice(0, 4);
}

export const ORDER_RETRY: BackOff = { firstMs: 60_000, maxMs: 12 * 3_600_000 };
/** Consecutive failures after which the problem no longer counts as transient. They take about 15 minutes. */
const FAILURES_UNTIL_FAILED = 5;

export function failureStatus(failures: number): 'failing' | 'failed' {
  return failures < FAILURES_UNTIL_FAILED ? 'failing' : 'failed';
}

/** Estimates the failure count from the ledger, so that a peer that takes over does not reset the backoff. */
export function failuresKnown({ acme, app, domain, hook }: WantedCertificate): number {
  const failure = app.acm.domains.get(domain.domain)?.failure ?? null;
  // Start over if the ACME settings changed, since that may have fixed the problem.
  if (failure === null || failure.at < Math.max(acme.setAt, hook?.setAt ?? 0)) return 0;
  return failure.status === 'failed' ? FAILURES_UNTIL_FAILED : 1;
}
