import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { replaceFile } from '../../../../outside/replace.ts';
import { unlessMissing } from '../../../lib/files/disk.ts';
import type { BackupParts } from '../parts.ts';
import { hostsShape } from './unpack-cluster.ts';
import { PlatformError } from '../../../../src/errors.ts';
import { jsonOrNull } from '../../../../src/lib/text/json-or-null.ts';
import { Semaphore } from '../../../lib/waiting/semaphore.ts';

const FILE = 'restored.json';
const shape = z.object({
  cluster: z.string(),
  source: z.string().nullable(),
  at: z.number(),
  /** The hosts of the original cluster. */
  hosts: hostsShape,
  /** The backup site from which the databases are loaded. */
  site: z.string().optional(),
  /** The restic repositories in the place that was restored. */
  repositories: z.array(z.string()).optional(),
  notes: z.array(z.string()),
  isPartial: z.boolean().optional(),
  isFinished: z.boolean(),
});

/** What the host of a restore remembers across its restart. */
export type RestoreRecord = z.infer<typeof shape>;

type Reader = Pick<BackupParts, 'dir'> & { readonly localPeer: Pick<BackupParts['localPeer'], 'view'> };

export async function writeRestoreRecord({ dir }: BackupParts, record: RestoreRecord): Promise<void> {
  await replaceFile(join(dir.path, FILE), JSON.stringify(record));
}

const turns = new Semaphore(1);

export function changeRestoreRecord(
  parts: BackupParts,
  change: (record: RestoreRecord) => Partial<RestoreRecord>,
): Promise<void> {
  return turns.run(parts.closing, async () => {
    const record = await readRestoreRecord(parts);
    if (record !== null) await writeRestoreRecord(parts, { ...record, ...change(record) });
  });
}

/** Null unless this host has restored its present cluster. */
export async function readRestoreRecord({ dir, localPeer }: Reader): Promise<RestoreRecord | null> {
  const path = join(dir.path, FILE);
  const text = await unlessMissing(readFile(path, 'utf8'));
  const record = text === null ? null : shape.safeParse(jsonOrNull(text)).data;
  if (record === undefined)
    throw new PlatformError('internal', `The record of the cluster's restore "${path}" is damaged`, {
      hint: 'If the restore had finished, delete the file. Otherwise restore again into a new data directory',
    });
  return record?.cluster === localPeer.view().cluster ? record : null;
}
