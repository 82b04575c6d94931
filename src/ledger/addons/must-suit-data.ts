import { PlatformError } from '../../errors.ts';
import { liveAddons } from '../../ledger/addons/attachments.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { SlugRef } from '../../ledger/releases/release-types.ts';
import type { View } from '../../ledger/view.ts';
import {
  followCommand,
  SERVER_TYPE,
  serverVolume,
  takesOrders,
  markedKind,
} from '../../lib/databases/servers.ts';
import { SERVER_COMMAND } from '../../lib/databases/takes-orders.ts';
import { engineOfOlderUpload } from './older-uploads.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import { currentRelease } from '../releases/current-release.ts';
import { outcomeOf } from '../outcomes/outcome-of.ts';
import { STACKS } from '../../stacks.ts';

/** Rejects a slug that could damage a database server's data. Other apps may release any slug. */
export function mustSuitData(view: View, app: App, slug: SlugRef): void {
  const volume = serverVolume(app);
  if (volume === null || takesOrders(slug)) return;
  const cannot = `Cannot release this code on "${app.name}"`;
  const kind = markedKind(app);
  if (kind?.upgradesItself === true && isBackToOlderStack(app, slug)) {
    throw new PlatformError(
      'conflict',
      `${cannot}: the stack ${slug.stack} has an older server, which cannot read the data`,
      {
        hint: `Choose a release on the stack ${currentSlug(app)?.stack}: see \`kith releases -a ${app.name}\``,
      },
    );
  }
  if (volume.roles !== undefined && volume.replication !== undefined) {
    throw new PlatformError('conflict', `${cannot}: both copies of its data would accept writes`, {
      hint: `Use Kith's current scripts, whose Procfile has "${SERVER_TYPE}: ${SERVER_COMMAND}", or first run: ${followCommand(volume.replication.engine, app)} --off`,
    });
  }
  if (engineOfOlderUpload(slug.commit) === 'postgresql' && mayUseIcu(view, app)) {
    throw new PlatformError('conflict', `${cannot}: it cannot maintain the indexes of newer databases`, {
      hint: `Choose a later release: see \`kith releases -a ${app.name}\``,
    });
  }
}

/** A release that has failed may have left the data alone. If not, the start script refuses it. */
function isBackToOlderStack(app: App, { stack }: SlugRef): boolean {
  const release = currentRelease(app);
  if (release === undefined || outcomeOf(app, release)?.state === 'failed') return false;
  const [from = -1, to = -1] = [release.slug?.stack, stack].map((each) =>
    STACKS.findIndex(({ name }) => name === each),
  );
  return to >= 0 && to < from;
}

/** Scripts that take orders also let new databases sort with ICU. */
function mayUseIcu(view: View, app: App): boolean {
  const first = app.recent.slugs.findLast(({ slug }) => takesOrders(slug));
  if (first === undefined || !takesOrders(currentSlug(app))) return false;
  return liveAddons(view).some(
    ({ service, createdAt }) => service === 'kith-postgresql' && createdAt >= first.hlc.ms,
  );
}
