import type { PeerId } from '../../ids.ts';
import type { DiskCopy } from '../../ledger/backups/copy-types.ts';
import type { View } from '../../ledger/view.ts';
import { keptCopyResource } from '../data/kept-copy.ts';
import { peerRef } from '../peer-names.ts';

/**
 * Names the kept data that leaves with a host.
 * @param copies null if the host did not answer
 */
export function keptWarnings(
  view: View,
  host: PeerId,
  copies: readonly DiskCopy[] | null,
): readonly string[] {
  const { name } = peerRef(view, host);
  if (copies === null) {
    const apps = overruledApps(view, host).map((app) => `"${app}"`);
    const known =
      apps.length === 0 ? '' : ` It may still have writes of ${apps.join(', ')} that a takeover left behind.`;
    return [
      `"${name}" does not answer, so Kith cannot list its kept data.${known} After a removal, such data stays only on its disk, under volumes/ in the data directory`,
    ];
  }
  return copies.map((copy) => {
    const { id, app, engine } = keptCopyResource(view, copy);
    const subject = app === null ? 'a destroyed volume' : `"${app.name}"`;
    const open =
      engine === null ? '' : `, or open each app's database with \`kith backups:restore ${id} -a APP\``;
    return `"${name}" has kept data of ${subject}, which may hold writes that exist nowhere else. Before you remove the host, save it with \`kith backups:download ${id} -o ${id}.tar.zst\`${open}`;
  });
}

/** The ledger does not know whether a user has since deleted these copies. */
function overruledApps({ apps, timeline }: View, host: PeerId): readonly string[] {
  // A planned switch is not a warning, and leaves nothing behind.
  const left = new Set(
    timeline.failover.filter(({ away, level }) => away === host && level === 'warning').map(({ app }) => app),
  );
  return [...apps.values()]
    .filter(
      ({ id, volumes }) => left.has(id) && volumes.values().some(({ overruled }) => overruled !== undefined),
    )
    .map(({ name }) => name)
    .sort();
}
