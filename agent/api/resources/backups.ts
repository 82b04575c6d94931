import type { Readable } from 'node:stream';
import assert from 'node:assert/strict';
import { basename, dirname, resolve } from 'node:path';
import { z } from 'zod';
import {
  type BackupResource,
  backupResource,
  PASSPHRASE_HEADER,
  RESTORE_HEADER,
} from '../../../src/api/data/backup.ts';
import type { RecoveryResource } from '../../../src/api/data/backup.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { backupEndpoints, passphraseShape, uploadOptionsShape } from '../../../src/api/endpoints/backups.ts';
import { parseParams } from '../../../src/api/parse-params.ts';
import { mustFindVolume } from '../../../src/api/data/volume.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { ClusterRestore } from '../../../src/interfaces/backups.ts';
import { type ApiRequest, created, ok } from '../api.ts';
import { downloadOnceReadable } from '../download.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { withUpload } from '../read-upload.ts';
import { seesBackupsOf, mustBackupSchedule, peerNamed, targetOf } from './backup-schedules.ts';
import { recoverWithHint } from './recovery-hint.ts';
import { copyResource, type RecoveryPreviewResource, unsuitableCopy } from '../../../src/api/data/copy.ts';
import { visibleCopies } from '../../../src/api/data/copy-access.ts';
import { isReachable, planRecovery, volumeCopies } from '../../../src/data/backups/plan-recovery.ts';
import { recoveryLosses, recoveryObstacle } from '../../../src/data/backups/recovery-notes.ts';
import { copiesOf, isSaved } from '../../../src/ledger/backups/copies.ts';
import { mustFindSite } from '../../../src/ledger/sites/links.ts';
import { findCopy, presentOf } from './read-access.ts';
import { proofResource } from '../../../src/api/data/proof.ts';
import { mustNotBeCutOff } from './evidence.ts';
import { writerOf } from '../../../src/ledger/volumes/holders.ts';
import { missingState } from '../../../src/api/data/why-vanished.ts';
import { scheduledCopy } from '../../../src/ledger/backups/copies.ts';

export const backupRoutes = [
  route(backupEndpoints.list, (request) => ok(visible(request))),
  route(backupEndpoints.run, runNow),
  route(backupEndpoints.prove, async (request) => {
    const proofs = await request.api.backups.prove(mustBackupSchedule(request));
    return created(proofs.map((proof) => proofResource(request.view(), proof)));
  }),
  route(backupEndpoints.undelete, async (request) =>
    ok(await request.api.backups.undelete(mustFindSite(request.view(), request.param('site')).name)),
  ),
  route(backupEndpoints.previewRecovery, previewRecovery),
  route(backupEndpoints.recover, recover),
  route(backupEndpoints.backUpCluster, backUpCluster),
  route(backupEndpoints.restoreCluster, restoreCluster),
  route(backupEndpoints.restoreTarget, restoreTarget),
  route(backupEndpoints.restoreStep, ({ api }) => ok({ step: api.backups.restoreStep() })),
  route(backupEndpoints.finishRestore, finishRestore),
];

/** An upload pauses while each volume is unpacked. */
const SILENCE_MS = 3_600_000;

function visible(request: ApiRequest): readonly BackupResource[] {
  const view = request.view();
  const peers = request.api.localPeer.peers();
  const { role, scopes } = request.caller;
  return view.backups.runs
    .toSorted((a, b) => b.at - a.at)
    .flatMap((run) => {
      const schedule = view.backups.schedules.get(run.schedule);
      if (schedule === undefined || !seesBackupsOf(request, schedule)) return [];
      const { file } = run;
      return {
        ...backupResource(view, schedule, run, role === 'admin' && scopes.includes('global')),
        ...(file && missingState(view, peers, scheduledCopy({ schedule, run, file }))),
      };
    });
}

async function runNow(request: ApiRequest): Promise<Reply<BackupResource>> {
  const op = await request.api.backups.run(mustBackupSchedule(request).id);
  const backup = visible(request).find(({ id }) => op.startsWith(id));
  assert(backup !== undefined);
  return created(backup);
}

function previewRecovery(request: ApiRequest): Reply<RecoveryPreviewResource> {
  const [view, present, app] = [request.view(), presentOf(request), request.app()];
  const owned = { app, volume: mustFindVolume(app, request.param('volume')) };
  const backup = request.query()['backup'] ?? null;
  const plan = planRecovery(view, present, owned, { backup });
  const { recovery, place } = owned.volume;
  const unfinished = recovery !== undefined && isReachable(present, place.peer);
  const visible = new Set(visibleCopies(view, present, request.caller).map(({ id }) => id));
  const backups = volumeCopies(view, present, owned).filter(
    (copy) => isSaved(copy) && visible.has(copy.id) && isReachable(present, copy.peer),
  );
  return ok({
    uses_live_copy: plan.tag === 'mirror',
    losses: recoveryLosses(view, present, owned, plan),
    backups: unfinished ? [] : backups.map((copy) => copyResource(view, present, copy)),
    unfinished,
    obstacle: recoveryObstacle(view, present, owned, backup),
  } satisfies RecoveryPreviewResource);
}

async function recover(
  request: ApiRequest,
  { peer, backup, replaces, ...consent }: BodyOf<typeof backupEndpoints.recover>,
): Promise<Reply<RecoveryResource>> {
  const app = request.app();
  const volume = mustFindVolume(app, request.param('volume'));
  const { name } = volume;
  const copy = backup == null ? undefined : findCopy(request, backup);
  if (copy !== undefined) {
    const own = copiesOf(request.view(), { type: 'volume', app: app.id, name }, presentOf(request));
    if (copy.kind === 'history' || copy.kind === 'follower' || !own.some(({ id }) => id === copy.id))
      throw unsuitableCopy(request.view(), copy, `Cannot recover volume "${name}" from it`);
  }
  await mustNotBeCutOff(request, { tag: 'takeover', host: writerOf(volume) }, consent);
  return ok({
    notes: await recoverWithHint(request, {
      app: app.id,
      volume: volume.id,
      peer: peer == null ? null : peerNamed(request, peer),
      backup: backup ?? null,
      replaces: replaces == null ? undefined : peerNamed(request, replaces),
    }),
  });
}

async function backUpCluster(request: ApiRequest): Promise<null> {
  const { passphrase } = parseParams(z.object({ passphrase: passphraseShape }), {
    passphrase: passphraseOf(request),
  });
  const isPartial = request.query()['partial'] === 'true';
  const chunks = request.api.backups.backUpCluster(passphrase, isPartial);
  using watch = request.api.openStreams.watch(request.entry());
  await downloadOnceReadable(request, chunks, () => ({
    what: 'backup',
    type: 'application/octet-stream',
    ended: watch.signal,
  }));
  return null;
}

async function restoreCluster(request: ApiRequest): Promise<Reply<RecoveryResource>> {
  const { api } = request;
  const {
    path,
    source = null,
    rehearsal = null,
    partial,
  } = parseParams(uploadOptionsShape, uploadOptions(request));
  using watch = request.api.openStreams.watch(request.entry());
  const from: Omit<ClusterRestore, 'file'> = {
    target:
      path === undefined
        ? null
        : { type: 'directory', peer: api.localPeer.self, path: dirname(resolve(path)) },
    name: path === undefined ? null : basename(path),
    passphrase: passphraseOf(request),
    source,
    isRehearsal: rehearsal,
    isPartial: partial,
  };
  const restore = (file: Readable): Promise<readonly string[]> =>
    api.backups.restoreCluster({ ...from, file }).finally(() => file.destroy());
  return ok({ notes: await withUpload(request, watch.signal, restore, SILENCE_MS) });
}

function uploadOptions({ message }: ApiRequest): unknown {
  try {
    return JSON.parse(
      Buffer.from(String(message.headers[RESTORE_HEADER] ?? ''), 'base64').toString() || '{}',
    );
  } catch (cause) {
    throw new PlatformError('bad_request', `Expected base64 of JSON in the header ${RESTORE_HEADER}`, {
      cause,
    });
  }
}

async function restoreTarget(
  request: ApiRequest,
  asked: BodyOf<typeof backupEndpoints.restoreTarget>,
): Promise<Reply<RecoveryResource>> {
  const { passphrase, name = null, source = null, rehearsal: isRehearsal = null, partial: isPartial } = asked;
  const target = await request.api.backups.withRegion(targetOf(request, asked));
  return ok({
    notes: await request.api.backups.restoreCluster({
      file: null,
      target,
      name,
      passphrase,
      source,
      isRehearsal,
      isPartial,
    }),
  });
}

async function finishRestore(
  { api }: ApiRequest,
  { source, partial }: BodyOf<typeof backupEndpoints.finishRestore>,
): Promise<Reply<RecoveryResource>> {
  const notes = await api.backups.finishRestore(source, partial === true);
  if (notes !== null) return ok({ notes });
  throw new PlatformError('not_found', `This host has not restored its cluster from "${source}"`);
}

function passphraseOf({ message }: ApiRequest): string {
  return Buffer.from(String(message.headers[PASSPHRASE_HEADER] ?? ''), 'base64').toString();
}
