import { liveApps } from '../../../api/app.ts';
import { acmStanding } from '../../../api/certificates/acm.ts';
import { httpsResource } from '../../../api/certificates/https.ts';
import type { App } from '../../../ledger/apps/app-types.ts';
import { certInUse, coversDomain } from '../../../ledger/domains/cert-in-use.ts';
import type { Cert } from '../../../ledger/domains/cert-types.ts';
import { isOrdered, lacksHook } from '../../../ledger/domains/certificate-duties.ts';
import type { Domain } from '../../../ledger/domains/domain-types.ts';
import { pairInUse } from '../../../ledger/https/cluster-domain.ts';
import type { View } from '../../../ledger/view.ts';
import { heldNameHint } from '../../../ledger/zones/must-not-be-reserved.ts';
import { ReservedNames } from '../../../ledger/zones/reserved-names.ts';
import type { Responder } from '../../../network/local-names/responder-state.ts';
import { DASHBOARD_NAME } from '../../../lib/names/local-name.ts';
import type { Given, Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';

/** Leaves time to get a replacement. A 90-day certificate is normally renewed 30 days before it expires. */
const EXPIRES_SOON_MS = 21 * 24 * 3_600_000;

const CLUSTER_SOON_MS_MAX = 60 * 24 * 3_600_000;
const NAMES_MAX = 20;

export function* expiryProblems(view: View, now: number): Generator<Problem> {
  const idAt = (expiresAt: number): 'certificate_expired' | 'certificate_expires' =>
    expiresAt <= now ? 'certificate_expired' : 'certificate_expires';
  for (const app of liveApps(view))
    for (const cert of app.certs.values()) {
      const { name, acm, facts } = cert;
      const { startsAt, expiresAt } = facts;
      // Automatic certificates may last only a few days, and are renewed after two thirds of their lifetime.
      const soonMs = acm === null ? EXPIRES_SOON_MS : (expiresAt - startsAt) / 6;
      if (expiresAt > now + soonMs) continue;
      const waiting = acm === null ? domainsToTakeOver(view, app, cert) : null;
      if (waiting?.length === 0) continue;
      const given = { app: app.name, name, isAutomatic: acm !== null, expiresAt };
      yield problem(idAt(expiresAt), { ...given, getsSuccessor: waiting !== null });
    }
  const pair = pairInUse(view.https);
  if (pair === null) return;
  const { startsAt, expiresAt } = pair;
  if (expiresAt - now < Math.min(CLUSTER_SOON_MS_MAX, (expiresAt - startsAt) / 6))
    yield problem(idAt(expiresAt), { ...domainOf(view), expiresAt });
}

/** The domains that still need an upload. Null unless automatic certificates can cover all names that it serves. */
function domainsToTakeOver(view: View, app: App, upload: Cert): readonly Domain[] | null {
  if (!app.acm.on) return null;
  const covered = [...app.domains.values()].filter(({ hostname }) => coversDomain(upload, hostname));
  // Routers also serve it for the app's name in the cluster domain, and for single names below a wildcard domain.
  const servesOthers =
    (view.https.domain !== null && coversDomain(upload, `${app.name}.${view.https.domain.name}`)) ||
    upload.facts.names.some(
      (name) =>
        !app.domains.has(name) &&
        app.domains.keys().some((each) => each.startsWith('*.') && name.endsWith(each.slice(1))),
    );
  if (covered.length === 0 || servesOthers) return null;
  const waiting = covered.filter((domain) => certInUse(app, domain)?.id === upload.id);
  return waiting.every((domain) => isOrdered(view, app, domain)) ? waiting : null;
}

/** Certificates that could not be ordered, or need replacing. */
export function* orderProblems(view: View, now: number): Generator<Problem> {
  const { hook } = view.https;
  for (const app of liveApps(view))
    for (const each of app.domains.values()) {
      const { status, reason } = acmStanding(app, each, hook, now);
      if (status !== 'failing' && status !== 'failed') continue;
      const [domain, isHopeless] = [each.hostname, lacksHook(each, hook)];
      yield problem('certificate_not_ordered', { app: app.name, domain, why: reason ?? '', isHopeless });
    }
  const { failure, exposed_to: exposed } = httpsResource(view);
  for (const host of exposed) yield problem('https_key_exposed', { ...domainOf(view), host });
  if (failure !== null) yield problem('certificate_not_ordered', { ...domainOf(view), why: failure });
}

/** Names that apps hold in reserved zones. */
export function* reservedNameProblems(view: View, hostDomain: string | null): Generator<Problem> {
  const reserved = new ReservedNames(view, hostDomain);
  if (reserved.zones().length === 0) return;
  for (const held of reserved.held()) {
    const { app, hostname: domain, reason: why } = held;
    yield problem('reserved_name_held', {
      app: app.name,
      owner: app.owner,
      domain,
      why,
      steps: heldNameHint(held),
    });
  }
}

/** The names that other devices have. Every peer on a network knows them, so only the first reports them. */
export function takenNames({ claims, wish }: Responder, host: string): readonly Problem[] {
  if (wish.turn !== 0) return [];
  const problems = claims.entries().flatMap(([name, { phase }]): Problem[] => {
    if (phase.tag !== 'taken') return [];
    const app = name === DASHBOARD_NAME ? undefined : name.replace(/\.local$/, '');
    return [problem('local_name_taken', { host, name, by: phase.by, app })];
  });
  return problems.take(NAMES_MAX).toArray();
}

function domainOf({ https: { domain } }: View): Given<'domain', { isPublic: boolean }> {
  return { domain: domain?.name ?? '', isPublic: domain?.authority === null };
}
