import type { Addon, Attachment } from '../../addons/addon-types.ts';
import type { Volume } from '../../volumes/volume-types.ts';
import type { View } from '../../view.ts';
import type { App } from '../app-types.ts';
import { hasDumpBackups } from '../../../lib/databases/engines.ts';

/** The config version of an attachment whose vars still lead to the destroyed database. */
export const AWAITED = 'awaited';

export function awaitedAttachments({ fate, attachments }: App): readonly Attachment[] {
  return fate === undefined ? [] : [...attachments.values()].filter(({ config }) => config === AWAITED);
}

/** Whether the volume's files may still be in its host's trash. */
export function isAwaitedVolume({ fate }: App, { heldBy }: Volume): boolean {
  return fate?.tag === 'restored' && heldBy !== null && fate.after.includes(heldBy);
}

/** A restored app that started without its data might set itself up afresh. */
export function awaitsData(app: App): boolean {
  if (app.fate?.tag !== 'restored') return false;
  return (
    awaitedAttachments(app).length > 0 || app.volumes.values().some((each) => isAwaitedVolume(app, each))
  );
}

/** An empty Redis database leaves no dump either, whereas PostgreSQL and MySQL always leave one. */
export function isDumpLost({ dump, service }: Addon): boolean {
  return dump?.stored === null && dump.fault === null && (dump.isLost ?? hasDumpBackups(service));
}

/** The add-on whose data this heir should have got, if the trash lacks it. Its apps then wait for a backup. */
export function lostSource({ apps }: Pick<View, 'apps'>, { app, isHeir, from }: Addon): Addon | null {
  const source = isHeir === true && from !== null ? apps.get(app)?.addons.get(from) : undefined;
  return source !== undefined && isDumpLost(source) ? source : null;
}
