import { PlatformError } from '../../errors.ts';
import type { Actor } from '../access/permissions.ts';
import type { App } from '../apps/app-types.ts';
import type { Domain } from '../domains/domain-types.ts';
import { hookFor } from '../https/cluster-domain.ts';
import type { Https } from '../https/https-types.ts';
import { awaitsMigration } from '../settings/fold-settings.ts';
import type { View } from '../view.ts';
import { ReservedNames, type HeldName, type Reservation } from './reserved-names.ts';

/** @throws PlatformError `forbidden` */
export function mustNotTakeDomain(
  view: View,
  actor: Actor,
  hostname: string,
  hostDomain: string | null = null,
): void {
  const reserved = new ReservedNames(view, hostDomain);
  const found = reserved.againstDomain(actor, hostname);
  if (found === null) return;
  // Delegating these would give away the dashboard's name, or close the cluster's domain to all other users.
  const isClusters = ['dashboard', 'domain'].includes(reserved.sourceOf(found.zone) ?? '');
  const delegation = isClusters ? '' : `, or to run: kith zones:add ${found.zone} --user ${actor.user}`;
  throw new PlatformError('forbidden', `Cannot add "${hostname}": ${found.reason}`, {
    hint: `Ask an admin to add the domain${delegation}`,
  });
}

/** @throws PlatformError `forbidden` */
export function mustNotTakeAppName(
  view: View,
  actor: Actor,
  name: string,
  hostDomain: string | null = null,
): void {
  const found = new ReservedNames(view, hostDomain).againstAppName(actor, name);
  if (found === null) return;
  throw new PlatformError('forbidden', `Cannot name an app "${name}": ${found.reason}`, {
    hint: 'Choose another name',
  });
}

/** Keeps users from taking a name before an admin makes it valuable. */
export function mustNotReserveHeldNames(view: View, change: Partial<Https>): void {
  const keyOf = ({ app, hostname }: HeldName): string => `${app.id} ${hostname}`;
  const known = new Set(new ReservedNames(view).held().map(keyOf));
  const after = new ReservedNames({ ...view, https: { ...view.https, ...change } }).held();
  const [first, ...more] = after.filter((held) => !known.has(keyOf(held)));
  if (first === undefined) return;
  const others = more.length === 0 ? '' : `. Other such names: ${more.length}`;
  throw new PlatformError(
    'conflict',
    `Cannot reserve "${first.zone}": the app "${first.app.name}" of ${first.app.owner} has "${first.hostname}"${others}`,
    { hint: heldNameHint(first) },
  );
}

export function heldNameHint({ app, hostname, zone, isAppName }: HeldName): string {
  const removal = isAppName
    ? `kith apps:rename NEW -a ${app.name}`
    : `kith domains:remove '${hostname}' -a ${app.name}`;
  return `Take the name away with \`${removal}\`, or allow it with \`kith zones:add ${zone} --user ${app.owner}\``;
}

/** Why the DNS hook may not vouch for a domain that the app already has. The hook would prove control of any name. */
export function hookRefusal(
  view: View,
  app: App,
  domain: Pick<Domain, 'hostname' | 'addedBy'>,
): Reservation | null {
  if (awaitsMigration(view, 'reserve-names') || hookFor(view.https.hook, domain.hostname) === null)
    return null;
  return new ReservedNames(view).againstHeld(app, domain);
}
