import { decode } from '@ipld/dag-cbor';
import { randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { z } from 'zod';
import { liveApps } from '../../src/api/app.ts';
import { allVolumes } from '../../src/backups/obstacles.ts';
import { restoredLedger, type RestoredLedger } from '../../src/backups/restored-ledger.ts';
import { PlatformError } from '../../src/errors.ts';
import type { Epoch, VolumeId } from '../../src/ids.ts';
import { activeBackupSchedules } from '../../src/ledger/backups/backup-duties.ts';
import { bytes } from '../../src/ledger/body-fields.ts';
import { decodeOp, digest } from '../../src/ledger/codec.ts';
import { FORMAT } from '../../src/ledger/format.ts';
import { latestSlugs } from '../../src/ledger/reach.ts';
import { createSigner } from '../../src/ledger/signing.ts';
import { lostWith } from '../../src/ledger/volumes/lost-volume.ts';
import { inBatches, readPacks, type OpBatch } from '../lib/archives/op-packs.ts';
import { listSome } from '../lib/list-some.ts';
import { unsealStream } from './age.ts';
import { CLUSTER_ENTRY, LEDGER_FOLDER } from './cluster-archive.ts';
import type { BackupParts, Chunks, StagedLedger } from './parts.ts';
import { unpackEntries } from './tar-entries.ts';
import { spool } from './temporary-blob.ts';
import { unpackArchive } from '../lib/archives/volume-tar.ts';
import { failsOver } from '../../src/ledger/volumes/holders.ts';

const savedShape = z.object({ seed: bytes, keys: z.record(z.string(), z.string()), ops: z.array(bytes) });
type Saved = z.infer<typeof savedShape>;
type Unpacked = Saved & { readonly copies: ReadonlyMap<string, string> };

/** Unpacks the whole file beside the running cluster. Only the last step, which is atomic, switches over. */
export async function restoreCluster(
  parts: BackupParts,
  file: Chunks,
  passphrase: string,
): Promise<readonly string[]> {
  mustBeEmpty(parts);
  await using undo = new AsyncDisposableStack();
  const staged = undo.adopt(await parts.stageLedger(), (ledger) => ledger.discard());
  const { seed, keys, ops, copies } = await unpack(parts, unsealStream(file, passphrase), staged, undo).catch(
    (cause: unknown) => {
      throw cause instanceof PlatformError ? cause : notOfCluster(cause);
    },
  );
  // Before format 5, the first entry held the ledger.
  await stageOps(staged, inBatches(ops));
  const restored = restoredLedger(await staged.load(), {
    former: createSigner(seed),
    heir: createSigner(parts.seed()),
    name: parts.name,
    epoch: digest(randomBytes(16)).slice(0, 16) as Epoch,
    dataKey: parts.keys.create(),
    copies,
    wall: Date.now(),
  });
  const notes = notesOn(parts, restored);
  await staged.close();
  // An app may have been created during the upload.
  mustBeEmpty(parts);
  const grant = {
    cluster: restored.view.cluster ?? '',
    members: [],
    keys,
    ops: restored.ops.map((op) => op.bytes),
  };
  await parts.adopt(grant, staged.name);
  undo.move();
  return notes;
}

async function stageOps(staged: StagedLedger, batches: AsyncIterable<OpBatch>): Promise<void> {
  for await (const batch of batches) await staged.append(batch.map(decodeOp));
}

async function unpack(
  parts: BackupParts,
  archive: Chunks,
  staged: StagedLedger,
  undo: AsyncDisposableStack,
): Promise<Unpacked> {
  const copies = new Map<string, string>();
  let saved: Saved | null = null;
  for await (const { name, chunks } of unpackEntries(archive)) {
    const volume = /^volumes\/([0-9a-f-]{36})\.tar\.zst$/.exec(name)?.[1] as VolumeId | undefined;
    if (name === CLUSTER_ENTRY) saved = parseSaved(decode(await buffer(chunks)));
    else if (saved === null) break;
    else if (name.startsWith(LEDGER_FOLDER)) await stageOps(staged, readPacks(chunks));
    else if (volume === undefined) {
      const { id } = undo.use(await spool(parts, chunks));
      // The peer that made the backup had a bad copy. One such blob must not prevent the restore.
      if (name !== `blobs/${id}`) parts.log.warn({ name }, 'blob in the backup is damaged');
    } else {
      const { restores } = parts.volumes;
      const copy = await restores.stage(volume, (dir, onBytes) => unpackArchive(chunks, dir, onBytes));
      undo.defer(() => restores.unstage(volume, copy));
      copies.set(volume, copy);
    }
  }
  if (saved === null) throw notOfCluster();
  return { ...saved, copies };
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

function mustBeEmpty({ localPeer }: BackupParts): void {
  if (localPeer.peers().length <= 1 && localPeer.view().names.size === 0) return;
  throw new PlatformError('conflict', 'Cannot restore: this peer already has apps or other peers', {
    hint: 'Start an agent with an empty data directory: kith agent --data DIR',
  });
}

function notesOn({ blobs }: BackupParts, { before, view }: RestoredLedger): readonly string[] {
  const apps = liveApps(view);
  const unusable = apps.filter((app) =>
    latestSlugs(app)
      .slice(0, 1)
      .some(({ id }) => !blobs.has(id)),
  );
  const lost = allVolumes(view).filter(({ volume }) => lostWith(view, volume) !== null);
  return [
    `Restored apps: ${listSome(apps.map(({ name }) => name)) || 'none'}`,
    ...unusable.map(({ name }) => `The backup lacks the slug of "${name}". Deploy the app again`),
    ...lost.map(({ app, volume }) => `The backup lacks the volume "${volume.name}" of "${app.name}"`),
    ...allVolumes(before)
      .filter(({ volume }) => failsOver(volume))
      .map(
        ({ app, volume }) =>
          `Automatic failover is off for "${volume.name}" of "${app.name}". Once you have three hosts, run \`kith volumes:replicate ${volume.name} --failover auto -a ${app.name}\``,
      ),
    ...(activeBackupSchedules(before).length > 0
      ? ['Scheduled backups are off. Set them up again as `kith help backups:schedule` shows']
      : []),
    'This is the only host. Check it with `kith doctor`, and add others with `kith invite`',
  ];
}
