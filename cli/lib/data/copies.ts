import type { BackupResource } from '../../../src/api/data/backup.ts';
import type { CopyResource } from '../../../src/api/data/copy.ts';
import type { Client } from '../api/client.ts';
import { CliError } from '../line/cli-error.ts';
import { fileError } from '../line/file-error.ts';
import type { OtherCopyResource } from '../../../src/api/data/other-copy-types.ts';

/** Failed backups have only the fields of `BackupResource`. */
export type ListedCopy = CopyResource | (BackupResource & { readonly kind?: undefined });

export const PATH_FLAG = {
  value: 'PATH',
  summary: "only this file or folder, from the volume's root",
} as const;

export function readCopies(api: Client): Promise<readonly CopyResource[]> {
  return api.get('/kith/copies');
}

/** A scheduled backup has the fields of both lists. */
export async function findBackup(api: Client, id: string): Promise<ListedCopy | undefined> {
  const backup = (await api.get('/kith/backups')).find((each) => each.id === id);
  const copy = (await readCopies(api)).find((each) => each.id === id);
  return copy === undefined ? backup : { ...copy, ...backup };
}

export function copyPath(copy: ListedCopy | OtherCopyResource): `/kith/${'copies' | 'backups'}/${string}` {
  return `/kith/${copy.kind === undefined ? 'backups' : 'copies'}/${copy.id}`;
}

/** For commands that take a file: if `word` names none, it may be the id of a copy. Otherwise, throws the file's error. */
export async function copyInsteadOfFile(
  api: Client,
  word: string,
  path: string,
  error: unknown,
): Promise<CopyResource> {
  const copies = /^([a-z]+-)?\w{8}$/.test(word) ? await readCopies(api).catch(() => []) : [];
  const copy = copies.find(({ id }) => id === word);
  if (copy === undefined) throw fileError(path, error);
  return copy;
}

export function wrongCopy({ id, subject, restore_command }: CopyResource, wanted: string): CliError {
  return new CliError(`Expected ${wanted}, but ${id} is a copy of ${subject}`, {
    hint: `To use it, run \`${restore_command}\``,
  });
}

export const FILES_FLAG = {
  kind: 'boolean',
  summary: "restore a database server's files with their passwords, instead of loading SQL",
} as const;
