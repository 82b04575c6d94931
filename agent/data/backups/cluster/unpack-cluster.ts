import { decode } from '@ipld/dag-cbor';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { z } from 'zod';
import { PlatformError } from '../../../../src/errors.ts';
import type { PeerId, VolumeId } from '../../../../src/ids.ts';
import { backupTarget, siteTarget, snapshotsShape } from '../../../../src/ledger/backups/backup-bodies.ts';
import type { Snapshots } from '../../../../src/ledger/backups/backup-types.ts';
import { bytes } from '../../../../src/ledger/body-fields.ts';
import { decodeOp } from '../../../../src/ledger/codec.ts';
import { FORMAT } from '../../../../src/ledger/format.ts';
import { type OpBatch, inBatches, readPacks } from '../../../lib/archives/op-packs.ts';
import { unpackArchive } from '../../lib/volume-tar.ts';
import { idShape } from '../../../lib/peer-service/shapes.ts';
import { CLUSTER_ENTRY, LEDGER_FOLDER, SNAPSHOTS_ENTRY } from '../cluster-archive.ts';
import type { BackupParts, Chunks, StagedLedger } from '../parts.ts';
import { type BackupEntry, unpackEntries } from '../../lib/tar-entries.ts';
import { spool } from '../temporary-blob.ts';

export const hostsShape = z.array(z.object({ peer: idShape<PeerId>(), addrs: z.array(z.string()) }));
const savedShape = z.object({
  seed: bytes,
  keys: z.record(z.string(), z.string()),
  ops: z.array(bytes),
  at: z.number().optional(),
  hosts: hostsShape.default([]),
  /** The way to the repository, if that got the ledger. */
  origin: z.object({ target: backupTarget.or(siteTarget), allowedNetworks: z.array(z.string()) }).optional(),
});

type Saved = z.infer<typeof savedShape>;
export type UnpackedCluster = Saved & {
  /** The staged copy of each volume that the archive itself has. */
  readonly copies: ReadonlyMap<VolumeId, string>;
  readonly snapshots: Snapshots | undefined;
};

/** Unpacks an archive of the cluster beside the running one. `undo` receives what removes it again. Without it, only the ledger is kept. */
export async function unpackCluster(
  parts: BackupParts,
  archive: Chunks,
  staged: StagedLedger,
  undo: AsyncDisposableStack | null,
): Promise<UnpackedCluster> {
  const copies = new Map<VolumeId, string>();
  let saved: Saved | null = null;
  let snapshots: Snapshots | undefined;
  let hasPacks = false;
  try {
    for await (const entry of unpackEntries(archive)) {
      const { name, chunks } = entry;
      hasPacks ||= name.startsWith(LEDGER_FOLDER);
      const volume = /^volumes\/([0-9a-f-]{36})\.tar\.zst$/.exec(name)?.[1] as VolumeId | undefined;
      if (name === CLUSTER_ENTRY) saved = parseSaved(decode(await buffer(chunks)));
      else if (saved === null) break;
      else if (name === SNAPSHOTS_ENTRY)
        snapshots = snapshotsShape.parse(JSON.parse(String(await buffer(chunks))));
      else if (name.startsWith(LEDGER_FOLDER)) await stageOps(staged, readPacks(chunks));
      else if (undo === null) await Readable.from(chunks).forEach(() => undefined);
      else if (volume === undefined) await takeBlob(parts, entry, undo);
      else {
        const { restores } = parts.volumes;
        const copy = await restores.stage(volume, (dir, onBytes) => unpackArchive(chunks, dir, onBytes));
        undo.defer(() => restores.unstage(volume, copy));
        copies.set(volume, copy);
      }
    }
  } catch (cause) {
    throw cause instanceof PlatformError ? cause : notOfCluster(cause);
  }
  if (saved === null) throw notOfCluster();
  if (saved.origin !== undefined && !hasPacks && snapshots?.ledger === undefined) throw notOfCluster();
  // This is the stand-in's admission. Before format 5, it was the whole ledger.
  await stageOps(staged, inBatches(saved.ops));
  return { ...saved, copies, snapshots };
}

export async function takeBlob(
  parts: BackupParts,
  { name, chunks }: BackupEntry,
  undo: AsyncDisposableStack,
): Promise<void> {
  const { id } = undo.use(await spool(parts, chunks));
  // The peer that made the backup had a bad copy. One such blob must not prevent the restore.
  if (name !== `blobs/${id}`) parts.log.warn({ name }, 'blob in the backup is damaged');
}

export async function stageOps(staged: StagedLedger, batches: AsyncIterable<OpBatch>): Promise<void> {
  for await (const batch of batches) await staged.append(batch.map(decodeOp));
}

function parseSaved(value: unknown): Saved {
  if (z.object({ format: z.number() }).parse(value).format <= FORMAT) return savedShape.parse(value);
  throw new PlatformError('invalid_params', 'Cannot restore: a newer version of Kith made this backup', {
    hint: 'Upgrade Kith on this host first',
  });
}

function notOfCluster(cause?: unknown): PlatformError {
  return new PlatformError(
    'invalid_params',
    'Cannot restore: the file is not a complete backup of a cluster',
    { hint: 'To restore a database or a volume, see `kith help backups:restore`', cause },
  );
}
