/*
 * restic stores equal files once, so a ledger that is always cut at the same places costs only its new ops. Each backup
 * still has a snapshot of the whole ledger, and depends on no other backup.
 *
 * restic would also reuse a piece that the target has damaged. Each piece therefore begins with a salt, and a backup
 * that cannot read its pieces back gives that salt up. A piece is below 512 KiB, where restic begins to split files.
 */
import { createHash } from 'node:crypto';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { LedgerSnapshot } from '../../../../src/ledger/backups/backup-types.ts';
import { fileOfSnapshot } from '../../../../src/ledger/backups/snapshots.ts';
import { decodeOp } from '../../../../src/ledger/codec.ts';
import { BATCH_BYTES, type OpBatch, inBatches, writePacks } from '../../../lib/archives/op-packs.ts';
import { damagedBackup } from '../../../../outside/age.ts';
import type { BackupParts } from '../parts.ts';
import type { Repository } from '../restic/repository-files.ts';
import { restoreSnapshot } from '../restic/restore-snapshot.ts';

/** The last piece of a log is sent again each time it grows. */
const END_PIECE_BYTES = 16 * 1024;

/** @param ops in the store's order, which is log by log */
export async function writePieces(
  ops: AsyncIterable<Uint8Array>,
  folder: string,
  salt: string,
): Promise<{ readonly sha256: string; readonly bytes: number }> {
  const sum = createHash('sha256');
  let [count, bytes] = [0, 0];
  for await (const pack of writePacks(inPieces(ops))) {
    await writeFile(join(folder, String(count)), [salt, pack], { mode: 0o600 });
    sum.update(pack);
    count += 1;
    bytes += pack.length;
  }
  return { sha256: sum.digest('hex'), bytes };
}

/** Yields packs of ops. Fails at the end unless they were the whole ledger. */
export async function* readPieces(
  folder: string,
  { salt, sha256 }: Pick<LedgerSnapshot, 'salt' | 'sha256'>,
): AsyncGenerator<Buffer> {
  const sum = createHash('sha256');
  for (const name of (await readdir(folder)).sort((a, b) => Number(a) - Number(b))) {
    const pack = (await readFile(join(folder, name))).subarray(salt.length);
    sum.update(pack);
    yield pack;
  }
  if (sum.digest('hex') !== sha256) throw damagedBackup();
}

export async function* fetchPieces(
  parts: BackupParts,
  repository: Repository,
  ledger: LedgerSnapshot,
): AsyncGenerator<Buffer> {
  await using folder = await parts.volumes.restores.scratch();
  const backup = { schedule: repository, file: fileOfSnapshot(repository, ledger) };
  await restoreSnapshot(parts, backup, { into: folder.path, path: null });
  yield* readPieces(folder.path, ledger);
}

/** Logs grow only at their ends. Small pieces there merge into a large one, because each snapshot lists all pieces. */
async function* inPieces(ops: AsyncIterable<Uint8Array>): AsyncGenerator<OpBatch> {
  let batch: Uint8Array[] = [];
  let [log, bytes] = ['', 0];
  for await (const op of ops) {
    const { author, epoch } = decodeOp(op).op;
    const isNextLog = author + epoch !== log;
    if (isNextLog || bytes + op.length > BATCH_BYTES) {
      yield* inBatches(batch, isNextLog ? END_PIECE_BYTES : BATCH_BYTES);
      [batch, log, bytes] = [[], author + epoch, 0];
    }
    batch.push(op);
    bytes += op.length;
  }
  yield* inBatches(batch, END_PIECE_BYTES);
}
