import type { BackupResource } from '../../../src/api/data/backup.ts';
import type { CopyResource } from '../../../src/api/data/copy.ts';
import type { Client } from '../api/client.ts';
import { orAbsent } from '../api/or-absent.ts';
import { CliError } from '../line/cli-error.ts';
import { fileError } from '../line/file-error.ts';
import type { OtherCopyResource } from '../../../src/api/data/other-copy-types.ts';

/** Failed backups, and all backups of an older agent, have only the fields of `BackupResource`. */
export type ListedCopy = CopyResource | (BackupResource & { readonly kind?: undefined });

export const PATH_FLAG = {
  value: 'PATH',
  summary: "only this file or folder, from the volume's root",
} as const;

/** Empty for an older agent. */
export async function readCopies(api: Client): Promise<readonly CopyResource[]> {
  return (await orAbsent(api.get('/kith/copies'))) ?? [];
}

/** A scheduled backup has the fields of both lists. */
export async function findBackup(api: Client, id: string): Promise<ListedCopy | undefined> {
  const backup = (await api.get('/kith/backups')).find((each) => each.id === id);
  const copy = (await readCopies(api)).find((each) => each.id === id);
  return copy === undefined ? backup : { ...copy, ...backup };
}

/** @param isPart whether the request has options that an older agent would ignore */
export function copyPath(
  copy: ListedCopy | OtherCopyResource,
  isPart = false,
): `/kith/${'copies' | 'backups'}/${string}` {
  if (copy.kind !== undefined) return `/kith/copies/${copy.id}`;
  if (!isPart || copy.status === 'failed') return `/kith/backups/${copy.id}`;
  throw new CliError('This agent is too old to read a part of a backup', { hint: 'See `kith help upgrade`' });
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
