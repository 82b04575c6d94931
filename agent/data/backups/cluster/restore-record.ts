import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { replaceFile } from '../../../../outside/replace.ts';
import { unlessMissing } from '../../../lib/files/disk.ts';
import type { BackupParts } from '../parts.ts';
import { hostsShape } from './unpack-cluster.ts';

const FILE = 'restored.json';
const shape = z.object({
  cluster: z.string(),
  source: z.string().nullable(),
  at: z.number(),
  /** The hosts of the original cluster. */
  hosts: hostsShape,
  /** The backup site from which the databases are loaded. */
  site: z.string().optional(),
  notes: z.array(z.string()),
  isFinished: z.boolean(),
});

/** What the host of a restore remembers across its restart. */
export type RestoreRecord = z.infer<typeof shape>;

type Reader = Pick<BackupParts, 'dir'> & { readonly localPeer: Pick<BackupParts['localPeer'], 'view'> };

export async function writeRestoreRecord({ dir }: BackupParts, record: RestoreRecord): Promise<void> {
  await replaceFile(join(dir.path, FILE), JSON.stringify(record));
}

/** Null unless this host has restored its present cluster. */
export async function readRestoreRecord({ dir, localPeer }: Reader): Promise<RestoreRecord | null> {
  const text = await unlessMissing(readFile(join(dir.path, FILE), 'utf8'));
  const record = text === null ? null : shape.parse(JSON.parse(text));
  return record?.cluster === localPeer.view().cluster ? record : null;
}
