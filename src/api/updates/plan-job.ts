import type { App } from '../../ledger/apps/app-types.ts';
import type { CommandOf } from '../../ledger/command.ts';
import type { View } from '../../ledger/view.ts';
import { databasesToSave, volumesToSave, serversOf } from './point-data.ts';
import { revisionOf, type Subject } from './subjects.ts';
import type { LocalPeer } from '../../interfaces/local-peer.ts';

type Job = CommandOf<'point.start'>['job'];

export function planJob(
  view: View,
  subject: Subject,
  asked: Omit<Job, 'apps' | 'revision' | 'holds'>,
  localPeer: Pick<LocalPeer, 'self' | 'open'>,
): CommandOf<'point.start'> {
  const { apps } = subject;
  const holds = asked.to !== null || apps.some((app) => hasDataToSave(view, app, asked.caches));
  const revision = revisionOf(view, subject)?.id ?? null;
  const places = { servers: serversOf(view, apps, localPeer), peer: localPeer.self };
  return {
    type: 'point.start',
    job: { ...asked, ...places, apps: apps.map(({ id }) => id), revision, holds },
  };
}

export function hasDataToSave(view: View, app: App, caches: readonly string[]): boolean {
  return volumesToSave(view, app, caches).length + databasesToSave(app).length > 0;
}
