import type { BlobId, PeerId } from '../../../src/ids.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { blobsOfTags } from '../../../src/ledger/registry/fold-registry.ts';
import type { PushedBlob } from '../../../src/ledger/registry/registry-types.ts';
import { renewBlob } from '../../lib/files/renew-blob.ts';
import type { Api } from '../api.ts';

/** Copies on other peers. */
const COPIES = 2;

/** Finds a blob that was pushed to this app. The store also holds other apps' code and backups, so a digest is not enough. */
export function findBlob({ pushes }: Api, app: App, id: BlobId): PushedBlob | undefined {
  return pushes.find(app.id, id) ?? blobsOfTags(app.imageTags).find((each) => each.id === id);
}

/** Like `findBlob`, but only if a live peer holds the blob. The next push therefore replaces a lost one. */
export function findHeldBlob(api: Api, app: App, id: BlobId): PushedBlob | undefined {
  return api.blobs.has(id) || holders(api, id).length > 0 ? findBlob(api, app, id) : undefined;
}

/** Keeps a blob for a client that skips its upload. */
export async function keepBlob(api: Api, app: App, blob: PushedBlob): Promise<void> {
  api.pushes.keep(app.id, blob);
  await renewBlob(api.blobs, blob.id);
}

/** Fetches a blob unless this peer has it. @returns its path */
export async function fetchBlob(api: Api, id: BlobId): Promise<string> {
  const known = holders(api, id);
  // A tag can arrive before the facts that list its blobs.
  await api.blobs.fetch(id, known.length > 0 ? known : others(api).map(({ peer }) => peer), api.closing);
  return api.blobs.path(id);
}

/** Copies this peer's blobs to others, unless enough of them hold one. */
export async function replicate(api: Api, ids: readonly BlobId[]): Promise<void> {
  for (const id of ids) {
    const holding = holders(api, id);
    const lacking = others(api)
      .filter(({ peer }) => !holding.includes(peer))
      .map(({ peer }) => peer);
    if (!api.blobs.has(id) || holding.length >= COPIES || lacking.length === 0) continue;
    await api.blobs.replicate(id, lacking, COPIES - holding.length, api.closing);
  }
}

function holders(api: Api, id: BlobId): readonly PeerId[] {
  return others(api).flatMap(({ peer, facts }) => (facts?.blobs.includes(id) === true ? [peer] : []));
}

function others({ localPeer }: Api): readonly PeerStatus[] {
  return localPeer.peers().filter(({ peer, verdict }) => peer !== localPeer.self && verdict === 'alive');
}
