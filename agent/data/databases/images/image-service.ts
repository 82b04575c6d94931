import { z } from 'zod';
import type { AppId, PeerId, ProcessType, VolumeId } from '../../../../src/ids.ts';
import type { VolumeAccess } from '../../../../src/interfaces/file-browser.ts';
import type {
  ServerCopy,
  ServerRef,
  SqlCopies,
  SqlLoad,
  SqlRestore,
  StoredData,
} from '../../../../src/interfaces/image-servers.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { Mesh } from '../../../../src/interfaces/mesh.ts';
import type { VolumeRestores } from '../../../../src/interfaces/volumes.ts';
import { anyReply, type PeerService } from '../../../lib/peer-service/service.ts';
import { blobIdShape, idShape } from '../../../lib/peer-service/shapes.ts';

export type ImageParts = {
  readonly localPeer: LocalPeer;
  readonly mesh: Pick<Mesh, 'open' | 'nameOf' | 'serve'>;
  readonly volumes: { readonly restores: Pick<VolumeRestores, 'scratch'> };
  readonly volumeAccess: Pick<VolumeAccess, 'replacedPath'>;
  readonly copies: () => Promise<SqlCopies>;
  readonly closing: AbortSignal;
};

export type LoadRequest = SqlLoad & {
  readonly do: 'load';
  readonly server: ServerRef;
  readonly dump: StoredData;
  readonly database: string | null;
};
export type ImageRequest =
  | LoadRequest
  | (SqlRestore & { readonly do: 'restore'; readonly server: ServerRef })
  | { readonly do: 'dump'; readonly copy: ServerCopy; readonly database: string | null };

/** Generous, because the duration of a load is unpredictable. */
export const WORK_MS = 48 * 3_600_000;

const data = z.discriminatedUnion('tag', [
  z.object({ tag: z.literal('copy'), id: z.string(), volume: idShape<VolumeId>().nullable() }),
  z.object({ tag: z.literal('upload'), blob: blobIdShape, peer: idShape<PeerId>().nullable() }),
  z.object({ tag: z.literal('disk'), id: z.string(), path: z.string() }),
]);
const copy = z.object({
  data,
  origin: z.object({ app: idShape<AppId>(), volume: idShape<VolumeId>() }).nullable(),
});
const database = z.string().nullable();
const load = {
  server: z.object({ app: idShape<AppId>(), type: idShape<ProcessType>() }),
  database,
  reset: z.boolean().nullable(),
  trash: z.boolean(),
  tables: z.array(z.string()),
};

export const outcomeReply = z.object({ isLoaded: z.boolean(), warnings: z.array(z.string()) });

export const imageService: PeerService<ImageRequest> = {
  name: 'image-sql',
  request: z.discriminatedUnion('do', [
    z.object({ do: z.literal('load'), ...load, dump: data }),
    z.object({ do: z.literal('restore'), ...load, copy, triesLogin: z.boolean() }),
    z.object({ do: z.literal('dump'), copy, database }),
  ]),
  reply: anyReply,
};
