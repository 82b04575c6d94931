import { randomBytes, randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { z } from 'zod';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId, VolumeId } from '../../../src/ids.ts';
import { hostForVolume, mustRunImageOn } from '../../../src/deploys/images/image-hosts.ts';
import { backupsInReach } from '../../../src/ledger/reach.ts';
import { sharesFrom } from '../../../src/ledger/volumes/shares.ts';
import type { Backup, Volume } from '../../../src/ledger/volumes/volume-types.ts';
import { DOUBT_MS, hasMissedProbe } from '../../../src/hosts/membership/missed-probe.ts';
import { mustFindPeer, peerResources, type PeerResource } from '../../../src/api/hosts/peer.ts';
import { mustFindVolume, mustNotBeLost, volumeResource, volumesOf } from '../../../src/api/data/volume.ts';
import { mustFindBackup, volumeBackupResource } from '../../../src/api/data/volume-backup.ts';
import type { VolumeBackupResource } from '../../../src/api/data/volume-backup.ts';
import type {
  PlacedVolumeResource,
  VolumeInfoResource,
  VolumeResource,
} from '../../../src/api/data/volume.ts';
import type { VolumeRef } from '../../../src/interfaces/volumes.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { volumeEndpoints } from '../../../src/api/endpoints/volumes.ts';
import { created, ok } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { download } from '../download.ts';
import { limitBytes } from '../limit-bytes.ts';
import { route } from '../router.ts';
import { withUpload } from '../read-upload.ts';
import { imageSql } from './image-servers.ts';
import { inView } from './in-view.ts';
import { mustSuitShares } from './volume-shares.ts';
import { unsuitableCopy } from '../../../src/api/data/copy.ts';
import { volumePathShape } from '../../../src/api/endpoints/backups.ts';
import { parseParams } from '../../../src/api/parse-params.ts';
import { mustFindCopy, mustTakePaths, restoreCopy, finishRestore } from './copies.ts';
import { arrivalWarnings } from '../../../src/data/volumes/plan-arrival.ts';
import { partnerWarnings } from '../../../src/data/volumes/partner-warnings.ts';
import { SERVER_TYPE } from '../../../src/lib/databases/servers.ts';
import { quantityOf } from '../../../src/ledger/apps/placement-rules.ts';
import { mirrorOf, writerOf } from '../../../src/ledger/volumes/holders.ts';
import { reserveWarnings } from '../../../src/lib/limits/disk-reserve.ts';
import { recordDeletion } from '../../lib/record-deletion.ts';
import { unkeptRoutes } from './unkept-data.ts';

export const volumeRoutes = [
  ...unkeptRoutes,
  route(volumeEndpoints.list, list),
  route(volumeEndpoints.create, create),
  route(volumeEndpoints.info, async (request) => ok(await info(request))),
  route(volumeEndpoints.update, mount),
  route(volumeEndpoints.destroy, destroy),
  route(volumeEndpoints.move, move),
  route(volumeEndpoints.backup, backup),
  route(volumeEndpoints.restore, (request) => restore(request, null)),
  route(volumeEndpoints.restorePath, restorePath),
  route(volumeEndpoints.backups, backups),
  route(volumeEndpoints.store, store),
  route(volumeEndpoints.restoreBackup, restoreBackup),
  route(volumeEndpoints.forget, forget),
];

/** A short wait is enough: the volume's peer only has to create an empty directory. */
const READY_MS = 5_000;
const ARCHIVE_BYTES_MAX = 1024 ** 4;

function list(request: ApiRequest): Reply<readonly VolumeResource[]> {
  return ok(volumesOf(request.app()).map((volume) => shown(request, volume)));
}

/** Creates a volume on the given peer, by default this one if it can run the app and has room to grow. */
async function create(
  request: ApiRequest,
  { name, peer, links }: BodyOf<typeof volumeEndpoints.create>,
): Promise<Reply<PlacedVolumeResource>> {
  const { localPeer } = request.api;
  const host =
    peer == null
      ? hostForVolume(request.view(), request.app(), localPeer.peers(), localPeer.self)
      : await mustBeAlive(request, peer);
  const place = { peer: host, copy: newCopy() };
  const volume = randomUUID() as VolumeId;
  await request.command({
    type: 'volume.create',
    app: request.app().id,
    volume,
    name,
    place,
    ...(links && { links }),
  });
  await inView(request, READY_MS, () => request.app().volumes.get(volume)?.ready !== false);
  return created(placed(request, volume, partnerWarnings(request.app(), localPeer.peers(), host)));
}

async function mount(
  request: ApiRequest,
  { mount: wanted }: BodyOf<typeof volumeEndpoints.update>,
): Promise<Reply<PlacedVolumeResource>> {
  const ref = refOf(request);
  const { name, place } = mustFind(request);
  if (wanted != null) mustRunImageOn(request.app(), request.peers(), place.peer, `mount volume "${name}"`);
  if (wanted === null) {
    await request.command({ type: 'volume.mount', ...ref, mount: null });
    return ok(placed(request, ref.volume, []));
  }
  const { mountVolumeAt } = await import('./mount-over-files.ts');
  const { id, warnings } = await mountVolumeAt(request, mustFind(request), wanted);
  return ok(placed(request, id, warnings));
}

async function destroy(request: ApiRequest): Promise<Reply<VolumeResource>> {
  const volume = mustFind(request);
  const resource = shown(request, volume);
  await request.command({ type: 'volume.destroy', ...refOf(request) });
  return ok(resource);
}

/** Responds when the move is complete. Meanwhile, a `GET` of the volume shows progress. */
async function move(
  request: ApiRequest,
  { peer }: BodyOf<typeof volumeEndpoints.move>,
): Promise<Reply<PlacedVolumeResource>> {
  const ref = heldRefOf(request);
  const to = await mustBeAlive(request, peer);
  const { name, mount: mounted } = mustFind(request);
  if (mounted !== null)
    mustRunImageOn(request.app(), request.peers(), to, `move the mounted volume "${name}"`);
  if (sharesFrom(request.view(), ref.app, ref.volume).length > 0)
    mustSuitShares(request, to, `Cannot move volume "${name}"`);
  const warnings = await checkMove(request, to);
  const hasCopy = (): boolean => {
    const volume = request.view().apps.get(ref.app)?.volumes.get(ref.volume);
    return volume !== undefined && mirrorOf(volume) !== null;
  };
  const hadCopy = hasCopy();
  await request.api.volumes.move(ref, to);
  // The new host chooses the host of the live copy a moment later, and scripts read that from the answer.
  if (hadCopy) await inView(request, READY_MS, hasCopy);
  const host = request.peers().find((each) => each.peer === to)?.facts ?? null;
  return ok(placed(request, ref.volume, [...warnings, ...reserveWarnings(host)]));
}

/** Only warns about an ordinary app, because it changes its architecture by a move and then a deploy. */
async function checkMove(request: ApiRequest, to: PeerId): Promise<readonly string[]> {
  const { servers } = request.api;
  const [app, volume] = [request.app(), mustFind(request)];
  if (writerOf(volume) === to) return [];
  const arrival = await servers.checkArrival({ app, volume }, to);
  if (arrival.isServer && arrival.obstacle !== null && quantityOf(app, SERVER_TYPE) > 0)
    throw new PlatformError('conflict', `Cannot move the server "${app.name}": ${arrival.obstacle}`, {
      hint: `Fix that, or choose another host. To move only its files, first run \`kith ps:scale server=0 -a ${app.name}\``,
    });
  return arrivalWarnings(arrival);
}

function placed(request: ApiRequest, volume: VolumeId, warnings: readonly string[]): PlacedVolumeResource {
  return {
    ...shown(request, mustFindVolume(request.app(), volume)),
    ...(warnings.length > 0 && { warnings }),
  };
}

/** Sends the files as a `.tar.zst`. The volume's dynos resume before the download starts. */
async function backup(request: ApiRequest): Promise<null> {
  const { api } = request;
  using watch = api.openStreams.watch(request.grant('operate'));
  const { archive, bytes } = await api.volumes.backup(heldRefOf(request));
  try {
    const file = createReadStream(api.blobs.path(archive));
    const what = { what: 'backup of a volume', type: 'application/zstd', length: bytes };
    await download(request, file, { ...what, ended: watch.signal });
  } finally {
    await api.volumes.drop(archive);
  }
  return null;
}

async function restore(request: ApiRequest, path: string | null): Promise<Reply<PlacedVolumeResource>> {
  if (path !== null) mustTakePaths(request.app());
  const { api } = request;
  const ref = heldRefOf(request);
  const wish = parseParams(z.object({ files: z.stringbool().optional() }), request.query());
  using watch = api.openStreams.watch(request.grant('operate'));
  const archive = await withUpload(request, watch.signal, (body) =>
    api.blobs.write(body.compose(limitBytes('archive', ARCHIVE_BYTES_MAX))),
  );
  try {
    watch.signal.throwIfAborted();
    const upload = { blob: archive.id, peer: api.localPeer.self };
    const copy = { data: { tag: 'upload', ...upload }, app: undefined, name: '' } as const;
    const into = { app: request.app(), volume: mustFind(request) };
    const sql = path === null ? await (await imageSql()).restoreAsSql(request, copy, into, wish) : null;
    if (sql?.isLoaded === true) return ok(placed(request, ref.volume, sql.warnings));
    await api.backups.restoreVolume({ kind: 'upload', ...upload }, ref, path);
    return ok(
      placed(request, ref.volume, [...(sql?.warnings ?? []), ...(await finishRestore(request, ref))]),
    );
  } finally {
    await api.volumes.drop(archive.id);
  }
}

/** Lists backups newest first, including those of destroyed volumes. */
function backups(request: ApiRequest): Reply<readonly VolumeBackupResource[]> {
  const app = request.app();
  return ok(backupsInReach(app).map((backup) => shownBackup(request, backup)));
}

/** Responds once the other peer has the backup. Meanwhile, a `GET` of the volume shows progress. */
async function store(
  request: ApiRequest,
  { peer }: BodyOf<typeof volumeEndpoints.store>,
): Promise<Reply<VolumeBackupResource>> {
  const id = await request.api.volumes.store(heldRefOf(request), await mustBeAlive(request, peer));
  // The volume's peer records the backup, so wait for its op to arrive.
  await inView(request, READY_MS, () => request.app().backups.has(id));
  return created(shownBackup(request, mustFindBackup(request.app(), id)));
}

async function restoreBackup(
  request: ApiRequest,
  { backup, files }: BodyOf<typeof volumeEndpoints.restoreBackup>,
): Promise<Reply<PlacedVolumeResource>> {
  const ref = heldRefOf(request);
  const copy = mustFindCopy(request, backup);
  if (copy.subject.type === 'database')
    throw unsuitableCopy(request.view(), copy, 'Cannot restore a volume from it');
  const warnings = await restoreCopy(request, copy, { into: { app: ref.app, name: ref.volume }, files });
  return ok(placed(request, ref.volume, warnings));
}

async function forget(request: ApiRequest): Promise<Reply<VolumeBackupResource>> {
  const app = request.app();
  const backup = mustFindBackup(app, request.param('backup'));
  const resource = shownBackup(request, backup);
  const { id, volume } = backup;
  const written = request.command({ type: 'volume.backup', app: app.id, volume, backup: id, kept: null });
  await recordDeletion(request.api, written, [backup.archive]);
  return ok(resource);
}

async function info(request: ApiRequest): Promise<VolumeInfoResource> {
  const volume = mustFind(request);
  const unknown = { bytes: null, doing: null };
  const status = await request.api.volumes.status(refOf(request)).catch((err: unknown) => {
    request.api.log.debug({ volume: volume.id, err }, 'failed to get volume status');
    return unknown;
  });
  return { ...shown(request, volume), bytes: status.bytes, doing: status.doing };
}

function shown(request: ApiRequest, volume: Volume): VolumeResource {
  return volumeResource(request.view(), request.peers(), request.app(), volume);
}

function shownBackup(request: ApiRequest, backup: Backup): VolumeBackupResource {
  const { localPeer } = request.api;
  return volumeBackupResource(localPeer.view(), localPeer.peers(), request.app(), backup);
}

function mustFind(request: ApiRequest): Volume {
  return mustFindVolume(request.app(), request.param('volume'));
}

function refOf(request: ApiRequest): VolumeRef {
  return { app: request.app().id, volume: mustFind(request).id };
}

/** Like `refOf`, but throws if the volume was lost with its host. */
function heldRefOf(request: ApiRequest): VolumeRef {
  mustNotBeLost(request.view(), request.app(), mustFind(request));
  return refOf(request);
}

async function mustBeAlive(request: ApiRequest, name: string): Promise<PeerId> {
  const { localPeer } = request.api;
  const find = (): PeerResource =>
    mustFindPeer(peerResources(localPeer.view(), localPeer.peers(), localPeer.self), name);
  const { id } = find();
  await inView(request, DOUBT_MS, () => !hasMissedProbe(localPeer.peers(), id as PeerId));
  const peer = find();
  if (peer.state === 'alive') return peer.id as PeerId;
  throw new PlatformError('conflict', `Cannot store a volume on "${peer.name}": that host is ${peer.state}`, {
    hint: 'See `kith peers`',
  });
}

function newCopy(): string {
  return randomBytes(8).toString('hex');
}

function restorePath(request: ApiRequest): Promise<Reply<VolumeResource>> {
  // An unknown app is reported before a bad path.
  request.app();
  return restore(request, parseParams(z.object({ path: volumePathShape }), request.query()).path);
}
