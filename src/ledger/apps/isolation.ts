/*
 * A copy's files may hold the addresses and passwords of its original. So while it is isolated:
 *
 * - Its router admits it only to its own internal ports and add-ons (src/network/routing/ports/fences.ts).
 * - It runs only in containers, because a router knows a client by its address.
 * - It is in no shared network, and the checks below keep it from the original's group, volumes and host.
 */
import { PlatformError } from '../../errors.ts';
import type { Privilege } from '../containers/privileges.ts';
import type { View } from '../view.ts';
import { equalsRoot } from '../ways/equals-root.ts';
import type { App } from './app-types.ts';

export const FORMAT_WITH_COPIES = 24;
/** The feature that ends a copy's isolation. */
export const OPEN_COPY = 'open-copy';

const WAYS_OUT: readonly Privilege['kind'][] = ['folder', 'host_network', 'host_ports'];

export function isIsolated({ copy, features }: Pick<App, 'copy' | 'features'>): boolean {
  return copy !== undefined && !features.has(OPEN_COPY);
}

/** Whether an isolated copy must not have this privilege. Another dyno's network depends on that dyno's app. */
export function breaksIsolation(privilege: Privilege): boolean {
  return WAYS_OUT.includes(privilege.kind) || equalsRoot(privilege);
}

export function mustKeepIsolation(view: View, app: App, added: readonly Privilege[]): void {
  if (!isIsolated(app)) return;
  for (const each of added) {
    if (breaksIsolation(each)) throw refusal(app, `get the privilege ${each.kind}`);
    if (each.kind === 'network_of') mustUseOnlyCopies(view, app, each.app, 'the network');
  }
}

/** @param what such as "a volume" */
export function mustUseOnlyCopies(view: View, app: App, owner: string, what: string): void {
  const other = view.apps.get(owner as App['id']);
  if (isIsolated(app) && other !== undefined && (!isIsolated(other) || other.id === app.copy?.of))
    throw refusal(app, `use ${what} of "${other.name}"`);
}

export function mustNotJoinOriginal(view: View, app: App, group: string): void {
  const original = app.copy && view.apps.get(app.copy.of);
  if (isIsolated(app) && original?.group?.id === group)
    throw refusal(app, `join the group of "${original.name}"`);
}

function refusal({ name }: App, action: string): PlatformError {
  return new PlatformError('conflict', `"${name}" is an isolated copy, so it cannot ${action}`, {
    hint: `To let it reach its original's data, run \`kith features:enable ${OPEN_COPY} -a ${name}\``,
  });
}
