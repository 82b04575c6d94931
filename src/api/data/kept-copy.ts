import type { Engine } from '../../ledger/volumes/roles-types.ts';
import type { DiskCopy } from '../../ledger/backups/copy-types.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { lostMsOf } from '../../ledger/events/lost-writes.ts';
import type { View } from '../../ledger/view.ts';
import { timeOfFolder } from '../files/file-sources.ts';
import { peerRef } from '../peer-names.ts';
import { isoTime } from '../../lib/text/iso-time.ts';

/** Data that a host has set aside, because it may exist nowhere else. */
export type KeptCopyResource = {
  readonly id: string;
  readonly peer: { readonly id: string; readonly name: string };
  readonly path: string;
  /** The app that had the volume. Null if the volume is gone. */
  readonly app: { readonly id: string; readonly name: string } | null;
  /** Null for files that are not a database. */
  readonly engine: Engine | null;
  /** Null if the volume is gone. */
  readonly volume: { readonly id: string; readonly name: string } | null;
  /** When the host set the data aside, if that is known. */
  readonly kept_at: string | null;
  /** After a takeover, the span of the writes that only this copy has. */
  readonly lost_seconds?: number;
};

export type KeptDataResource = {
  readonly copies: readonly KeptCopyResource[];
  /** The names of hosts that did not answer. */
  readonly silent_peers: readonly string[];
};

type Placed = Pick<DiskCopy, 'folder'>;

export function keptCopyResource(view: View, copy: DiskCopy): KeptCopyResource {
  const { id, path, engine, folder, peer } = copy;
  const app = appOfKept(view, copy);
  const volume = app?.volumes.values().find((each) => folder.includes(each.id));
  const [at, lostMs] = [timeOfKept(copy), lostMsOfKept(view, copy)];
  return {
    id,
    path,
    engine,
    peer: { id: peer, name: peerRef(view, peer).name },
    app: app === undefined ? null : { id: app.id, name: app.name },
    volume: volume === undefined ? null : { id: volume.id, name: volume.name },
    kept_at: at === null ? null : isoTime(at),
    ...(lostMs !== null && { lost_seconds: lostMs / 1_000 }),
  };
}

export function appOfKept({ apps }: Pick<View, 'apps'>, { folder }: Placed): App | undefined {
  return apps
    .values()
    .find(({ volumes, destroyedVolumes }) =>
      [...volumes.keys(), ...destroyedVolumes.keys()].some((id) => folder.includes(id)),
    );
}

export function copyOfKept({ folder }: Placed): string {
  return folder.replace(/.*\./, '');
}

export function timeOfKept({ folder }: Placed): number | null {
  return timeOfFolder(folder.replace(/.*\//, ''));
}

export function lostMsOfKept({ timeline }: Pick<View, 'timeline'>, copy: Placed): number | null {
  return lostMsOf(timeline, copyOfKept(copy));
}
