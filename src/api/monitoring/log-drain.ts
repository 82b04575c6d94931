import { notFound } from '../../errors.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { LogDrain } from '../../ledger/log-drains/drain-types.ts';
import { appRef, type AppRef } from '../app.ts';
import { isoTime } from '../../lib/text/iso-time.ts';

export type LogDrainResource = {
  readonly id: string;
  readonly app: AppRef;
  readonly url: string;
  readonly token: string;
  readonly addon: { readonly id: string; readonly name: string } | null;
  readonly created_at: string;
  readonly updated_at: string;
  /** Present only with `?extended=true`. */
  readonly extended?: { readonly drain_id: string };
};

/** A log drain with its unsealed URL. */
export type OpenLogDrain = { readonly drain: LogDrain; readonly url: string };

/** @param url with secrets hidden if the caller may not see them */
export function logDrainResource(
  app: App,
  drain: LogDrain,
  url: string,
  isExtended: boolean,
): LogDrainResource {
  const { id, token, addon, createdAt, updatedAt } = drain;
  return {
    id,
    app: appRef(app),
    url,
    token,
    addon: addon === null ? null : { id: addon, name: app.addons.get(addon)?.name ?? addon },
    created_at: isoTime(createdAt),
    updated_at: isoTime(updatedAt),
    ...(isExtended ? { extended: { drain_id: id } } : {}),
  };
}

/** Finds a log drain by id, token or URL. */
export function mustFindLogDrain(drains: readonly OpenLogDrain[], wanted: string): OpenLogDrain {
  const found = drains.find(({ drain, url }) => [drain.id, drain.token, url].includes(wanted));
  if (found !== undefined) return found;
  throw notFound('log_drain', "Couldn't find that drain.", 'List log drains with `kith drains -a APP`');
}
