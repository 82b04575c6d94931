import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArchiveName } from '../../../../src/data/backups/backup-names.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { ProofFindings } from '../../../../src/ledger/backups/proof-types.ts';
import { snapshotsOf } from '../../../../src/ledger/backups/snapshots.ts';
import type { StoredBackup } from '../../../../src/ledger/backups/stored-backups.ts';
import { readBackup } from '../backup-files.ts';
import { readCluster } from '../cluster/read-cluster.ts';
import { type BackupParts, openPassphrase } from '../parts.ts';
import { restoreSnapshot } from '../restic/restore-snapshot.ts';
import { ResticWorkspace } from '../restic/workspace.ts';
import type { Room } from './restore-files.ts';

/** Reads a backup of the cluster with the code of `cluster:restore`, and keeps nothing. Each volume has its own test. */
export async function testCluster(
  agent: BackupParts,
  backup: StoredBackup,
  room: Room,
): Promise<ProofFindings> {
  const { target } = backup.schedule;
  // A new host has no cache that could hide damage.
  const newcomer = {
    ...agent,
    closing: room.signal,
    resticWorkspace: new ResticWorkspace(room.scratch),
    keys: { ...agent.keys, add: () => undefined },
  };
  await using undo = new AsyncDisposableStack();
  const staged = undo.adopt(await agent.stageLedger(), (ledger) => ledger.discard());
  const passphrase = backup.file.passphrase === null ? '' : openPassphrase(agent, backup.file.passphrase);
  const common = { target, name: null, passphrase, source: null, isRehearsal: true, isPartial: false };
  // An archive on a host reaches a new one as a download.
  const asked =
    target.type === 'peer' ? { ...common, file: readBackup(agent, backup) } : { ...common, file: null };
  const { parts, name, saved, found } = await readCluster(newcomer, asked, {
    staged,
    undo: null,
    onStep: () => undefined,
  });
  if (saved.fold.view.cluster !== agent.localPeer.view().cluster)
    throw new PlatformError('invalid_params', `A restore would choose ${name}, which is of another cluster`, {
      hint: 'Give each cluster its own folder or passphrase',
    });
  const isOlder =
    (parseArchiveName(name ?? '')?.at ?? Infinity) < (parseArchiveName(backup.file.name ?? '')?.at ?? 0);
  if (isOlder) throw new PlatformError('invalid_params', `A restore would choose the older ${name}`);
  const code = snapshotsOf({ ...backup, file: found?.backups[0]?.file ?? backup.file }, null);
  const bytes = code.reduce((sum, { file }) => sum + file.bytes, 0);
  const fits = bytes <= room.bytes / 2;
  for (const snapshot of fits ? code : []) {
    const into = join(room.scratch, snapshot.file.sha256);
    await mkdir(into);
    await restoreSnapshot(parts, snapshot, { into, path: null });
  }
  const restored = fits ? { files: code.length, bytes } : null;
  return { outcome: 'passed', error: null, restored, sampledFrom: null, databases: [], unopened: 0 };
}
