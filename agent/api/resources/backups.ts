import { once } from 'node:events';
import { Readable } from 'node:stream';
import { z } from 'zod';
import { entryOf } from '../../../src/api/grant.ts';
import { type BackupResource, backupResource, PASSPHRASE_HEADER } from '../../../src/api/backup.ts';
import { shortBackupId } from '../../../src/ledger/backups/describe-backup.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { backupEndpoints, passphraseShape } from '../../../src/api/endpoints/backups.ts';
import { parseParams } from '../../../src/api/parse-params.ts';
import { mustFindVolume, mustNotBeLost } from '../../../src/api/volume.ts';
import { type StoredBackup, storedBackups } from '../../../src/backups/recovery-sources.ts';
import { PlatformError } from '../../../src/errors.ts';
import { type ApiRequest, created, ok } from '../api.ts';
import { bodyUntil } from '../body-until.ts';
import { download } from '../download.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { seesBackupsOf, mustBackupSchedule, peerNamed, mustBePostgresql } from './backup-schedules.ts';
import { recoverWithHint } from './recovery-hint.ts';

export const backupRoutes = [
  route(backupEndpoints.list, (request) => ok(visible(request))),
  route(backupEndpoints.run, runNow),
  route(backupEndpoints.download, (request) => send(request, request.api.backups.read(mustFind(request)))),
  route(backupEndpoints.restore, restore),
  route(backupEndpoints.destroy, destroy),
  route(backupEndpoints.recover, recover),
  route(backupEndpoints.backUpCluster, backUpCluster),
  route(backupEndpoints.restoreCluster, restoreCluster),
];

/** An upload pauses while each volume is unpacked. */
const SILENCE_MS = 3_600_000;

function visible(request: ApiRequest): readonly BackupResource[] {
  const view = request.view();
  return view.backups.runs
    .toSorted((a, b) => b.at - a.at)
    .flatMap((run) => {
      const schedule = view.backups.schedules.get(run.schedule);
      return schedule !== undefined && seesBackupsOf(request, schedule)
        ? [backupResource(view, schedule, run)]
        : [];
    });
}

async function runNow(request: ApiRequest): Promise<Reply> {
  const op = await request.api.backups.run(mustBackupSchedule(request).id);
  return created(visible(request).find(({ id }) => op.startsWith(id)));
}

async function restore(
  request: ApiRequest,
  { into, reset = false }: BodyOf<typeof backupEndpoints.restore>,
): Promise<Reply> {
  const backup = mustFind(request);
  const { subject } = backup.schedule;
  const origin =
    subject.type === 'cluster'
      ? null
      : { app: subject.app, name: subject.type === 'volume' ? subject.name : subject.addon };
  const place = into ?? origin;
  if (place === null)
    throw new PlatformError(
      'invalid_params',
      'This is a backup of the whole cluster. Name the volume to restore in "into"',
    );
  const app = request.appNamed(place.app, 'operate');
  if (subject.type === 'database')
    await request.api.backups.restoreDatabase(backup, mustBePostgresql(request, app, place.name), reset);
  else {
    const volume = mustFindVolume(app, place.name);
    mustNotBeLost(request.view(), app, volume);
    await request.api.backups.restoreVolume(backup, { app: app.id, volume: volume.id });
  }
  return ok(backupResource(request.view(), backup.schedule, backup.run));
}

async function destroy(request: ApiRequest): Promise<Reply> {
  const backup = mustFind(request);
  await request.api.backups.destroy(backup);
  return ok(backupResource(request.view(), backup.schedule, backup.run));
}

async function recover(
  request: ApiRequest,
  { peer, backup, replaces }: BodyOf<typeof backupEndpoints.recover>,
): Promise<Reply> {
  const app = request.app();
  const volume = mustFindVolume(app, request.param('volume')).id;
  return ok({
    notes: await recoverWithHint(request, {
      app: app.id,
      volume,
      peer: peerNamed(request, peer),
      backup: backup ?? null,
      replaces: replaces == null ? undefined : peerNamed(request, replaces),
    }),
  });
}

function backUpCluster(request: ApiRequest): Promise<null> {
  const { passphrase } = parseParams(z.object({ passphrase: passphraseShape }), {
    passphrase: passphraseOf(request),
  });
  const isPartial = new URLSearchParams(request.message.url?.split('?')[1]).get('partial') === 'true';
  return send(request, request.api.backups.backUpCluster(passphrase, isPartial));
}

async function restoreCluster(request: ApiRequest): Promise<Reply> {
  const { api, message } = request;
  const { socket } = message;
  socket.setTimeout(SILENCE_MS, () => socket.destroy());
  using watch = request.api.openStreams.watch(entryOf(request.view(), request.caller));
  const file = bodyUntil(watch.signal, message);
  try {
    return ok({ notes: await api.backups.restoreCluster(file, passphraseOf(request)) });
  } finally {
    socket.setTimeout(0);
    file.destroy();
  }
}

async function send(request: ApiRequest, chunks: AsyncIterable<Uint8Array>): Promise<null> {
  using watch = request.api.openStreams.watch(entryOf(request.view(), request.caller));
  const file = Readable.from(chunks, { objectMode: false });
  // A failure before the first byte can still be reported with its cause.
  await once(file, 'readable');
  await download(request, file, { what: 'backup', type: 'application/octet-stream', ended: watch.signal });
  return null;
}

function passphraseOf({ message }: ApiRequest): string {
  return Buffer.from(String(message.headers[PASSPHRASE_HEADER] ?? ''), 'base64').toString();
}

function mustFind(request: ApiRequest): StoredBackup {
  const id = request.param('backup');
  const found = storedBackups(request.view()).find(({ run }) => shortBackupId(run) === id);
  if (found !== undefined) return found;
  throw new PlatformError('not_found', `Couldn't find a stored backup "${id}".`, {
    resource: 'backup',
    hint: 'See `kith backups`',
  });
}
