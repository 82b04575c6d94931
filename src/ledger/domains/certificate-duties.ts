import type { App } from '../apps/app-types.ts';
import type { Duty } from '../duty.ts';
import { FORMAT_WITH_SAFE_DEFAULTS } from '../format.ts';
import { hookFor } from '../https/cluster-domain.ts';
import type { Https } from '../https/https-types.ts';
import type { View } from '../view.ts';
import type { Acme } from './acm-types.ts';
import { coversDomain, uploadInUse } from './cert-in-use.ts';
import type { Cert } from './cert-types.ts';
import type { Domain } from './domain-types.ts';
import { valuesWhere } from '../../lib/collections/from-values.ts';
import { hookRefusal } from '../zones/must-not-be-reserved.ts';
import { needsNewOrder } from '../authorities/authority-duties.ts';

const KEY = 'certificate/';
const MARK_LENGTH = 8;

const appsWithAcm = valuesWhere((app: App) => !app.destroyed && app.acm.on);

/**
 * One permanent duty per hostname that needs an automatic certificate; its worker waits until an order is due. The key
 * includes the latest `acm.set`, `acme.set` and `acme.dns` ops and the upload in use, so a new one restarts the duty.
 */
export function certificateDuties(view: View): readonly Duty[] {
  const { acme } = view;
  if (acme === null) return [];
  return appsWithAcm(view.apps).flatMap((app) => {
    return [...app.domains.values()]
      .filter((domain) => isOrdered(view, app, domain))
      .map((domain): Duty => {
        const hook = hookFor(view.https.hook, domain.hostname);
        const duty = { kind: 'certificate', key: keyOf(domain, acme, app, hook) } as const;
        // An older agent orders nothing for a name that an upload covers.
        if (app.certs.values().some((cert) => cert.acm === null && coversDomain(cert, domain.hostname)))
          return { ...duty, format: FORMAT_WITH_SAFE_DEFAULTS };
        return duty;
      });
  });
}

/** Whether an app with automatic certificates gets one for this domain. */
export function isOrdered(view: View, app: App, domain: Domain): boolean {
  return (
    view.domains.get(domain.hostname) === app.id &&
    !lacksHook(domain, view.https.hook) &&
    hookRefusal(view, app, domain) === null
  );
}

function keyOf(domain: Domain, acme: Acme, app: App, hook: Https['hook']): string {
  const marks = [acme.by, app.acm.ask ?? '', hook?.by ?? ''].map((mark) => mark.slice(0, MARK_LENGTH));
  return `${KEY}${domain.hostname}/${marks.join('')}${uploadInUse(app, domain)?.facts.expiresAt ?? ''}`;
}

/** A wildcard domain requires a DNS challenge. */
export function lacksHook({ hostname }: Pick<Domain, 'hostname'>, hook: Https['hook']): boolean {
  return hostname.startsWith('*.') && hookFor(hook, hostname) === null;
}

/** The certificate that was ordered for a domain. */
export function orderedFor(app: App, { domain }: Pick<Domain, 'domain'>): Cert | null {
  return [...app.certs.values()].find(({ acm }) => acm === domain) ?? null;
}

/** The subject of a certificate duty. `cert` is the previously ordered certificate. */
export type WantedCertificate = {
  readonly acme: Acme;
  readonly app: App;
  readonly domain: Domain;
  readonly cert: Cert | null;
  /** A stolen host has the key of `cert`, and its successor can be ordered now. */
  readonly isStolen?: boolean;
  /** Null if the domain is verified over HTTP. */
  readonly hook: Https['hook'];
};

/** Returns null if the duty no longer exists. */
export function findWanted(view: View, { key }: Duty): WantedCertificate | null {
  const { acme } = view;
  const hostname = key.slice(KEY.length, key.lastIndexOf('/'));
  const id = view.domains.get(hostname);
  const app = id === undefined ? undefined : view.apps.get(id);
  const domain = app?.domains.get(hostname);
  if (acme === null || app === undefined || domain === undefined) return null;
  const hook = hookFor(view.https.hook, hostname);
  if (!app.acm.on || app.destroyed || key !== keyOf(domain, acme, app, hook)) return null;
  if (lacksHook(domain, hook) || hookRefusal(view, app, domain) !== null) return null;
  const cert = orderedFor(app, domain);
  return { acme, app, domain, hook, cert, isStolen: needsNewOrder(view, cert) };
}
