import { randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import {
  failed,
  passed,
  skipped,
  type CheckResource,
  type Finding,
} from '../../../src/api/monitoring/self-test.ts';
import { explain } from '../../../src/errors.ts';
import type { BackupTarget } from '../../../src/ledger/backups/backup-types.ts';
import { isSamePlace } from '../../../src/ledger/backups/describe-backup.ts';
import { isRehearsal } from '../../../src/ledger/settings/standing.ts';
import { uuidOf } from '../../../src/lib/names/uuid-of.ts';
import { openStorage } from '../../data/backups/open-storage.ts';
import type { BackupStorage } from '../../data/backups/storage.ts';
import { targetsIn } from './describe-run.ts';
import { check, type SelfTestParts } from './parts.ts';

const FILE_BYTES = 64 * 1_024;
const TARGET_MS_MAX = 120_000;
const KINDS = { directory: 'Folder', s3: 'Bucket', site: 'Backup site' } as const;
const HINTS = {
  directory: "Check that it is mounted, has free space, and lets the agent's user write, rename and delete",
  s3: 'Check its address and region, and that the key may put, get and delete objects',
  site: 'See its link in `kith sites`',
} as const;

type Outside = Exclude<BackupTarget, { type: 'peer' }>;

/** Uses each target as a backup does. A host's own disk is left out, because the pushes have written to that. */
export async function tryTargets(
  parts: SelfTestParts,
  signal: AbortSignal,
): Promise<readonly CheckResource[]> {
  const targets = targetsIn(parts.localPeer.view(), true)
    .filter((target) => target.type !== 'peer')
    .filter((target, at, all) => all.findIndex((other) => isSamePlace(target, other)) === at);
  if (targets.length === 0)
    return [{ title: 'Backup targets', ms: 0, ...skipped('No backup goes to a folder, bucket or site') }];
  return await Promise.all(
    targets.map((target, at) => {
      const number = targets.slice(0, at + 1).filter(({ type }) => type === target.type).length;
      return check(`${KINDS[target.type]} ${number}`, () => tryTarget(parts, target, signal));
    }),
  );
}

async function tryTarget(
  { localPeer, backupParts, closing }: SelfTestParts,
  target: Outside,
  signal: AbortSignal,
): Promise<Finding> {
  if (isRehearsal(localPeer.view())) return skipped("A rehearsal does not write to its original's targets");
  if (target.type === 'directory' && target.peer !== localPeer.self)
    return skipped('It is on another host. Run `kith doctor --try` there');
  signal.throwIfAborted();
  // A client that leaves must not stop the deletion.
  const storage = openStorage(
    backupParts,
    target,
    AbortSignal.any([closing, AbortSignal.timeout(TARGET_MS_MAX)]),
  );
  const fail = (text: string, error?: unknown): Finding =>
    failed(text, HINTS[target.type], error === undefined ? '' : explain(error));
  try {
    await storage.check();
  } catch (error) {
    return fail('It is not available', error);
  }
  if (target.type === 'site')
    return skipped('It answers. Nothing was written, because it keeps deleted files');
  // Each run uses the same name, and so removes a file that a power cut has left.
  const name = `.kith-try-${uuidOf('self-test', localPeer.self).slice(0, 8)}`;
  const fault = await writeAndRead(storage, name, fail);
  try {
    await storage.remove(name);
    if ((await storage.size(name)) !== null) return fault ?? fail('A deleted file is still there');
  } catch (error) {
    return fault ?? fail(`It refused to delete a file. Remove ${name} from it yourself`, error);
  }
  return fault ?? passed();
}

async function writeAndRead(
  storage: BackupStorage,
  name: string,
  fail: (text: string, error?: unknown) => Finding,
): Promise<Finding | null> {
  const content = randomBytes(FILE_BYTES);
  try {
    // Like an archive, it is renamed in a folder, and is a multipart upload in a bucket.
    await storage.write(name, [content]);
  } catch (error) {
    return fail('A file could not be written', error);
  }
  try {
    return content.equals(await buffer(storage.read(name))) ? null : fail('A file came back changed');
  } catch (error) {
    return fail('A file could not be read back', error);
  }
}
