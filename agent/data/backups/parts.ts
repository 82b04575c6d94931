import type { Logger } from 'pino';
import type { ServerServices } from '../../../src/data/backups/named-files.ts';
import type { Sighting } from '../../../src/dynos/folders/sighting.ts';
import type { AddonId, BlobId, PeerId, AppId } from '../../../src/ids.ts';
import type { Addons } from '../../../src/interfaces/addons.ts';
import { BACKUP_SECRETS } from '../../../src/interfaces/backups.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { Histories } from '../../../src/interfaces/history.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Mesh, JoinGrant } from '../../../src/interfaces/mesh.ts';
import type { Store } from '../../../src/interfaces/store.ts';
import type { Volumes, VolumeRestores, VolumeRef } from '../../../src/interfaces/volumes.ts';
import type { Addon } from '../../../src/ledger/addons/addon-types.ts';
import type { BackupSubject, BackupTarget } from '../../../src/ledger/backups/backup-types.ts';
import type { Ledger } from '../../../src/ledger/ledger.ts';
import type { StoredOp } from '../../../src/ledger/op.ts';
import type { Replicas } from '../../../src/interfaces/replicas.ts';
import type { StillTrees } from '../../../src/interfaces/still-trees.ts';
import { isRehearsal, mustBeReal } from '../../../src/ledger/settings/standing.ts';
import type { Sealed } from '../../../src/ledger/values.ts';
import type { View } from '../../../src/ledger/view.ts';
import type { ResticWorkspace } from './restic/workspace.ts';
import type { MirrorEngine, Mirrors } from '../../../src/interfaces/mirrors.ts';
import type { Present } from '../../../src/ledger/backups/copies.ts';
import type { Setbacks } from '../../../src/interfaces/setbacks.ts';
import type { Servers } from '../../../src/interfaces/servers.ts';
import type { SiteLinks } from '../../../src/interfaces/site-links.ts';
import type { Runtime } from '../../../src/interfaces/runtime.ts';
import type { OwnedVolume } from '../../../src/ledger/volumes/tied-volumes.ts';
import { mustFindApp } from '../../../src/api/app.ts';
import { mustFindVolume } from '../../../src/api/data/volume.ts';
import type { Chores } from '../../lib/chores/chores.ts';
import { findAddonById } from '../../../src/ledger/addons/attachments.ts';
import { ALL_ENGINES } from '../../../src/lib/databases/engines.ts';

export type Chunks = AsyncIterable<Uint8Array>;

export const POSTGRESQL_SERVICE = 'kith-postgresql';
/** Generous, because the duration of a backup is unpredictable. */
export const BACKUP_MS = 12 * 3_600_000;
/** The longest timer, for a peer that may run restic. Its work ends by itself when it stalls, and goes on if this wait ends. */
export const RESTIC_MS = 2 ** 31 - 1;

/** The ledger of a backup on disk, before the agent switches to it. */
export type StagedLedger = {
  readonly name: string;
  append(ops: readonly StoredOp[]): Promise<void>;
  /** The result can be read until `close`. */
  load(): Promise<Ledger>;
  close(): Promise<void>;
  discard(): Promise<void>;
};

export type BackupParts = {
  readonly localPeer: LocalPeer;
  readonly blobs: Blobs;
  readonly siteLinks: SiteLinks;
  readonly setbacks: Setbacks;
  readonly chores: Pick<Chores, 'keep'>;
  readonly mesh: Pick<Mesh, 'open' | 'nameOf' | 'serve' | 'probePort'>;
  readonly store: Pick<Store, 'all'>;
  readonly keys: {
    export(): Record<string, string>;
    create(): string;
    add(keys: Readonly<Record<string, string>>): void;
  };
  readonly addons: Addons & {
    revive(addon: Addon, signal: AbortSignal): Promise<void>;
    lockOut(service: string, addons: readonly AddonId[], signal: AbortSignal): Promise<void>;
    serverApp(service: string, view: View): AppId | null;
    withOtherPassword(addon: Addon): Addon;
  };
  readonly volumes: Volumes & { readonly restores: VolumeRestores };
  readonly replicas: Pick<Replicas, 'force'>;
  readonly servers: Pick<Servers, 'checkArrival' | 'finishRestore'>;
  readonly stillTrees: StillTrees;
  readonly hostFolders: { readonly sight: (name: string) => Promise<Sighting> };
  readonly runtime: Pick<Runtime, 'runIsolated' | 'takesDefaultStack'>;
  readonly resticWorkspace: ResticWorkspace;
  readonly dir: { readonly path: string };
  readonly mirrors: Mirrors;
  readonly mirrorEngine: Pick<MirrorEngine, 'holdStill'>;
  readonly holders: (blob: BlobId) => readonly PeerId[];
  /** This host's name and private key. */
  readonly name: string;
  readonly seed: () => Uint8Array;
  readonly stageLedger: () => Promise<StagedLedger>;
  /** Restarts the agent as a member of another cluster, with the staged ledger of that name. */
  readonly adopt: (grant: JoinGrant, staged: string) => Promise<void>;
  /** Set during the restore of this cluster. */
  readonly restoring?: Pick<View, 'allowedNetworks'>;
  /** Whether an agent with that peer's key answers at one of these multiaddrs. */
  readonly isPeerAt: (peer: PeerId, addrs: readonly string[]) => Promise<boolean>;
  readonly isAddressAnswered: (address: string) => Promise<boolean>;
  readonly histories: () => Histories;
  readonly closing: AbortSignal;
  readonly log: Logger;
};

export function isPeerAlive({ localPeer }: BackupParts, id: PeerId): boolean {
  return (
    id === localPeer.self || localPeer.peers().some(({ peer, verdict }) => peer === id && verdict === 'alive')
  );
}

/** Whether the target may belong to another cluster that still runs. */
export function isReadOnly({ localPeer, restoring }: BackupParts, { type }: BackupTarget): boolean {
  return type !== 'peer' && (restoring !== undefined || isRehearsal(localPeer.view()));
}

export function mustBeWritable({ localPeer }: BackupParts, { type }: BackupTarget): void {
  if (type === 'peer') return;
  mustBeReal(
    localPeer.view(),
    `change ${type === 'site' ? 'a backup site' : 'a directory or bucket of backups'}`,
  );
}

export function openPassphrase({ localPeer }: BackupParts, sealed: Sealed): string {
  return localPeer.open('cluster', BACKUP_SECRETS.passphrase, sealed);
}

export function serversIn({ addons }: BackupParts, view: View): ServerServices {
  return new Map(
    ALL_ENGINES.flatMap(({ provider: service }) => {
      const app = addons.serverApp(service, view);
      return app === null ? [] : [[app, service] as const];
    }),
  );
}

/** The app that serves an add-on's database. Null for other subjects, and if Kith does not run that server. */
export function serverOfSubject({ localPeer, addons }: BackupParts, subject: BackupSubject): AppId | null {
  const addon = subject.type === 'database' ? findAddonById(localPeer.view(), subject.addon) : null;
  return addon && addons.serverApp(addon.service);
}

export function ownedVolume({ localPeer }: BackupParts, ref: VolumeRef): OwnedVolume {
  const app = mustFindApp(localPeer.view(), ref.app);
  return { app, volume: mustFindVolume(app, ref.volume) };
}

export function presentOf({ localPeer }: BackupParts): Present {
  return { peers: localPeer.peers(), now: Date.now() };
}

export function isAnyHostOff(parts: BackupParts): boolean {
  return parts.localPeer.peers().some(({ peer }) => !isPeerAlive(parts, peer));
}

export function backupDeadline({ closing }: BackupParts): AbortSignal {
  return AbortSignal.any([closing, AbortSignal.timeout(BACKUP_MS)]);
}
