import { replicates, type DatabaseEngine } from '../../lib/databases/engines.ts';
import type { DynoFact, PeerFacts } from '../../facts.ts';
import type { AppId, PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { BackupSubject } from '../../ledger/backups/backup-types.ts';
import type { StoredBackup } from '../../ledger/backups/stored-backups.ts';
import type { CommandOf } from '../../ledger/command.ts';
import type { Sealed } from '../../ledger/values.ts';
import type { View } from '../../ledger/view.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { tiedUsers } from '../live-copies/mirror-hosts.ts';
import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { packsItself } from '../backups/restic-rules.ts';
import { takesOrders } from '../../lib/databases/servers.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';

/** All that the policy decides from. */
export type Sight = {
  readonly view: View;
  readonly peers: readonly PeerStatus[];
  readonly servers: readonly (OwnedVolume & { readonly engine: DatabaseEngine })[];
  /** Wall ms. */
  readonly now: number;
  /** How long a new dyno is left alone. Null plans as if all waits were over, for a preview. */
  readonly settleMs: number | null;
  /** Treats live copies that wait for a command as if nobody had chosen that. */
  readonly adopts?: boolean;
  /** Hosts that have only just begun to drain. An agent that stops reports the same. */
  readonly newDrains?: readonly PeerId[];
  /** Null if the size is unknown. Called only if a decision depends on it. */
  readonly bytesOf: (owned: OwnedVolume) => number | null;
  /** Whether `bytesOf` has returned null only because the volume's host is still measuring. */
  readonly isMeasuring?: (owned: OwnedVolume) => boolean;
  readonly isSamePassphrase: (a: Sealed, b: Sealed) => boolean;
};

export type DataSubject = Extract<BackupSubject, { app: AppId }>;

/** `text` follows the name of the data. */
export type Finding = { readonly subject: DataSubject; readonly text: string } & (
  | { readonly tag: 'write'; readonly command: CommandOf<'volume.mirror' | 'backup.schedule'> }
  | { readonly tag: 'expire'; readonly backup: StoredBackup }
  /** Time will solve a `wait`. A `gap` needs a change in the cluster, and a user has chosen an `opt-out`. */
  | { readonly tag: 'wait' | 'gap' | 'opt-out' }
);

/** After this time, a volume that no dyno uses counts as data too: a restore or a job may have filled it. */
const UNUSED_MS = 10 * 60_000;

export function subjectOfVolume({ app, volume }: OwnedVolume): DataSubject {
  return { type: 'volume', app: app.id, name: volume.name };
}

export function liveHost({ peers }: Pick<Sight, 'peers'>, id: PeerId): PeerFacts | null {
  return peers.find(({ peer, verdict }) => peer === id && verdict === 'alive')?.facts ?? null;
}

export function dynosOn(sight: Sight, owned: OwnedVolume): readonly DynoFact[] {
  const host = liveHost(sight, writerOf(owned.volume));
  if (host === null) return [];
  return tiedUsers(sight.view, owned).flatMap(({ app, type }) =>
    (dynosByApp(host).get(app.id) ?? []).filter((dyno) => dyno.type === type),
  );
}

export function isNew({ now, settleMs }: Sight, { volume }: OwnedVolume): boolean {
  return settleMs !== null && Math.abs(now - volume.createdAt) < UNUSED_MS;
}

/** Whether a follower protects it instead of a live copy. Also true while the server is being set up. */
export function isOfServer({ servers }: Sight, owned: OwnedVolume): boolean {
  return (
    owned.volume.replication !== undefined ||
    packsItself(owned) ||
    takesOrders(currentSlug(owned.app)) ||
    servers.some(({ engine, volume }) => volume.id === owned.volume.id && replicates(engine))
  );
}
