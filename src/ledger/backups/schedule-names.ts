import { hash } from 'node:crypto';
import type { BackupSubject, BackupTarget } from './backup-types.ts';
import { backupSubjectText } from './describe-backup.ts';
import type { View } from '../view.ts';

export function scheduleId(subject: BackupSubject, target: BackupTarget): string {
  return hash('sha256', JSON.stringify([subject, locationOf(target)])).slice(0, 8);
}

export function placeId(target: BackupTarget): string {
  return hash('sha256', JSON.stringify(locationOf(target))).slice(0, 8);
}

/** @param mark six hex digits that tell the repositories of one subject apart */
export function repositoryName(view: View, subject: BackupSubject, mark: string): string {
  return `kith-${backupSubjectText(view, subject).replaceAll(/\W+/g, '-').slice(0, 120)}-${mark}.restic`;
}

/** The order of the fields is part of the id. */
function locationOf(target: BackupTarget): unknown {
  if (target.type === 's3') return target.url;
  if (target.type === 'site') return { type: target.type, name: target.name };
  return { type: target.type, peer: target.peer, ...(target.type === 'directory' && { path: target.path }) };
}
