/*
 * Who may use a hostname. The closest zone around the name decides:
 *
 *   kith.DOMAIN, a DNS hook's zone, an added zone    admins, and the users that the zone is delegated to
 *   APP.DOMAIN                                       users who may operate that app
 *   DOMAIN                                           anyone, except for DOMAIN itself and *.DOMAIN
 *
 * DOMAIN is open because any member can get a free name in it by creating an app. It is closed if it lies in a zone of
 * the first kind. A wildcard matches at any depth, so it also needs every zone below it.
 */

import { actorOf, mayOperate, type Actor } from '../access/permissions.ts';
import type { App } from '../apps/app-types.ts';
import type { Domain } from '../domains/domain-types.ts';
import { clusterDomain } from '../https/cluster-domain.ts';
import type { View } from '../view.ts';

export type ZoneSource = 'dashboard' | 'domain' | 'dns-hook' | 'admin';

/** The zone that keeps a user from a name. `reason` completes a sentence about the name. */
export type Reservation = { readonly zone: string; readonly reason: string };

/** A name that an app has, although its user could not take it now. */
export type HeldName = Reservation & {
  readonly app: App;
  readonly hostname: string;
  readonly isAppName: boolean;
};

const REASONS: Readonly<Record<ZoneSource, (zone: string) => string>> = {
  dashboard: (zone) => `"${zone}" is the dashboard's name`,
  domain: (zone) => `"${zone}" is the domain of all apps`,
  'dns-hook': (zone) => `the cluster's DNS hook manages "${zone}"`,
  admin: (zone) => `an admin reserved "${zone}"`,
};

export class ReservedNames {
  readonly #view: View;
  readonly #domains: readonly string[];

  /** @param hostDomain the setting `--domain` of the peer that asks. Other peers do not know it */
  constructor(view: View, hostDomain: string | null = null) {
    this.#view = view;
    this.#domains = [...new Set([clusterDomain(view.https), hostDomain])].filter((domain) => domain !== null);
  }

  /** All reserved zones, sorted. */
  zones(): readonly string[] {
    return [...new Set(this.#zones())].sort();
  }

  /** Why this exact zone is reserved, or null if it is not. */
  sourceOf(zone: string): ZoneSource | null {
    if (this.#domains.some((domain) => zone === `kith.${domain}`)) return 'dashboard';
    if (this.#view.https.hook?.zones.includes(zone) === true) return 'dns-hook';
    if (this.#view.zones.has(zone)) return 'admin';
    return this.#domains.includes(zone) ? 'domain' : null;
  }

  /** What keeps the user from adding a custom domain, or null if nothing does. */
  againstDomain(actor: Actor, hostname: string): Reservation | null {
    if (actor.role === 'admin') return null;
    const name = hostname.replace(/^\*\./, '');
    const around = this.#around(actor, name);
    if (around !== null || name === hostname) return around;
    const below = this.#zones().filter((zone) => zone.endsWith(`.${name}`));
    return below.map((zone) => this.#against(actor, zone)).find((each) => each !== null) ?? null;
  }

  /** What keeps the user from giving an app this name, and with it `NAME.DOMAIN`. */
  againstAppName(actor: Actor, name: string): (Reservation & { readonly hostname: string }) | null {
    if (actor.role === 'admin') return null;
    for (const domain of this.#domains) {
      const hostname = `${name}.${domain}`;
      const reserved = this.sourceOf(hostname) === null ? null : this.#against(actor, hostname);
      if (reserved !== null) return { ...reserved, hostname };
      // `NAME.DOMAIN` wins over a custom domain, so the app would get the other app's requests.
      const holder = this.#app(this.#view.domains.get(hostname));
      if (holder !== undefined && !mayOperate(actor, holder))
        return { zone: hostname, hostname, reason: `"${hostname}" is a domain of another app` };
    }
    return null;
  }

  /** Judges a domain by the user who added it, and by the zones of the app's owner. */
  againstHeld(app: App, { hostname, addedBy }: Pick<Domain, 'hostname' | 'addedBy'>): Reservation | null {
    if (addedBy === undefined) return this.againstDomain(actorOf(this.#view, app.owner), hostname);
    if (addedBy.isAdmin || this.againstDomain(actorOf(this.#view, addedBy.user), hostname) === null)
      return null;
    // The owner's role does not count, because anyone can transfer an app to an admin and keep access to it.
    return this.againstDomain({ user: app.owner, role: null }, hostname);
  }

  held(): readonly HeldName[] {
    return [...this.#view.names.values()].flatMap((id) => {
      const app = this.#app(id);
      if (app === undefined) return [];
      const own = this.againstAppName(actorOf(this.#view, app.owner), app.name);
      const custom = [...app.domains.values()].flatMap((domain): HeldName[] => {
        const found = this.againstHeld(app, domain);
        return found === null ? [] : [{ ...found, app, hostname: domain.hostname, isAppName: false }];
      });
      return own === null ? custom : [{ ...own, app, isAppName: true }, ...custom];
    });
  }

  #around(actor: Actor, name: string): Reservation | null {
    const labels = name.split('.');
    for (const [at, label] of labels.entries()) {
      const zone = labels.slice(at).join('.');
      const source = this.sourceOf(zone);
      if (source === 'domain' && at > 0) continue;
      if (source !== null) return this.#against(actor, zone);
      const isAppsName = this.#domains.includes(zone.slice(label.length + 1));
      const app = isAppsName ? this.#app(this.#view.names.get(label)) : undefined;
      if (app !== undefined)
        return mayOperate(actor, app) ? null : { zone, reason: `"${zone}" belongs to another app` };
    }
    return null;
  }

  #against({ user }: Actor, zone: string): Reservation | null {
    const source = this.sourceOf(zone);
    if (source === null || this.#view.zones.get(zone)?.includes(user.toLowerCase()) === true) return null;
    return { zone, reason: REASONS[source](zone) };
  }

  #zones(): readonly string[] {
    const { https, zones } = this.#view;
    return [
      ...this.#domains.flatMap((domain) => [domain, `kith.${domain}`]),
      ...(https.hook?.zones ?? []),
      ...zones.keys(),
    ];
  }

  #app(id: App['id'] | undefined): App | undefined {
    return id === undefined ? undefined : this.#view.apps.get(id);
  }
}
