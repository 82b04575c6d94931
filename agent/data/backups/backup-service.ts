import { z } from 'zod';
import { peerRef } from '../../../src/api/peer-names.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { AddonId, AppId, VolumeId, PeerId } from '../../../src/ids.ts';
import { snapshotShape, subjectShape } from '../../../src/ledger/backups/backup-bodies.ts';
import { askPeer, openStream } from '../../lib/peer-service/ask.ts';
import { type PeerService, anyReply, withReply } from '../../lib/peer-service/service.ts';
import { idShape, blobIdShape } from '../../lib/peer-service/shapes.ts';
import { type BackupParts, BACKUP_MS, isPeerAlive, backupDeadline, type Chunks } from './parts.ts';
import { volumePathShape } from '../../../src/api/endpoints/backups.ts';
import { untilProbed } from '../../lib/waiting/until-probed.ts';

export const OPEN_MS = 30_000;

const request = z.discriminatedUnion('do', [
  z.object({ do: z.literal('prepare'), path: z.string().nullable() }),
  z.object({
    do: z.literal('run'),
    schedule: z.string(),
    isManual: z.boolean(),
    usesRestic: z.boolean().default(false),
    point: z.int().optional(),
  }),
  z.object({
    do: z.literal('snapshot'),
    schedule: z.string(),
    repository: z.string(),
    app: idShape<AppId>(),
    volume: idShape<VolumeId>(),
    /** Allows an answer with the parent snapshot. */
    isRepeat: z.boolean().optional(),
    parent: snapshotShape.nullable(),
  }),
  z.object({
    do: z.literal('snapshot-server'),
    schedule: z.string(),
    repository: z.string(),
    app: idShape<AppId>(),
    volume: idShape<VolumeId>(),
  }),
  z.object({
    do: z.literal('watch'),
    schedule: z.string(),
    repository: z.string(),
    id: z.string(),
    volumes: z.array(z.object({ app: idShape<AppId>(), volume: idShape<VolumeId>() })),
    step: z.enum(['before', 'during', 'after', 'save', 'renew', 'end']),
  }),
  z.object({ do: z.literal('look'), place: z.string() }),
  z.object({ do: z.literal('restic') }),
  z.object({ do: z.literal('running') }),
  z.object({ do: z.literal('cancel'), schedule: z.string() }),
  z.object({ do: z.literal('read'), run: z.string() }),
  z.object({ do: z.literal('remove'), run: z.string() }),
  z.object({ do: z.literal('inspect'), run: z.string() }),
  z.object({
    do: z.literal('prove'),
    isScheduled: z.boolean().exactOptional(),
    run: z.string(),
    subject: subjectShape,
    volume: idShape<VolumeId>().nullable(),
  }),
  z.object({ do: z.literal('readMirror'), volume: idShape<VolumeId>() }),
  z.object({
    do: z.literal('restore'),
    app: idShape<AppId>(),
    volume: idShape<VolumeId>(),
    /** A copy's id, or an archive. */
    from: z.union([z.string(), z.object({ blob: blobIdShape, peer: idShape<PeerId>().nullable() })]),
    path: volumePathShape.nullable(),
  }),
  z.object({
    do: z.literal('recover'),
    app: idShape<AppId>(),
    volume: idShape<VolumeId>(),
    backup: z.string().nullable(),
    into: idShape<AddonId>().optional(),
  }),
]);

export type BackupRequest = z.infer<typeof request>;
export type WatchOrder = Extract<BackupRequest, { do: 'watch' }>;

export const backupService: PeerService<BackupRequest> = { name: 'backup', request, reply: anyReply };

export async function askBackupPeer<Reply>(
  parts: BackupParts,
  peer: PeerId,
  asked: BackupRequest,
  reply: z.ZodType<Reply>,
  withinMs = BACKUP_MS,
): Promise<Reply> {
  await untilProbed(parts, peer);
  mustReachPeer(parts, peer);
  return askPeer(parts.mesh, peer, withReply(backupService, reply), asked, {
    withinMs,
    signal: parts.closing,
    host: peerRef(parts.localPeer.view(), peer).name,
  });
}

/** For requests that are answered with bytes. */
export async function readFromPeer(parts: BackupParts, peer: PeerId, asked: BackupRequest): Promise<Chunks> {
  await untilProbed(parts, peer);
  mustReachPeer(parts, peer);
  const options = { withinMs: OPEN_MS, signal: backupDeadline(parts) };
  return (await openStream(parts.mesh, peer, backupService, asked, options)).channel;
}

export function mustNotBeRemoved({ localPeer }: BackupParts, peer: PeerId): void {
  const member = localPeer.view().members.get(peer);
  if (member?.state !== 'removed') return;
  throw new PlatformError(
    'unavailable',
    `The host "${member.name}" was removed, so Kith cannot read its files`,
    {
      hint: 'Its backups stay on its disk: in the folder that you chose, or in backups/ and blobs/ of its data directory. See "Restore without Kith" in `kith help docs/trouble/lost-cluster.md`, or choose another from `kith backups`',
    },
  );
}

export function mustReachPeer(parts: BackupParts, peer: PeerId): void {
  if (isPeerAlive(parts, peer)) return;
  mustNotBeRemoved(parts, peer);
  const { name } = peerRef(parts.localPeer.view(), peer);
  throw new PlatformError('unavailable', `The host "${name}" is not reachable`, { hint: 'See `kith peers`' });
}
