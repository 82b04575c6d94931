import { PlatformError } from '../../../src/errors.ts';
import type { BlobId } from '../../../src/ids.ts';
import type { ArrivedSlug, LocalBlob } from '../../../src/interfaces/site-files.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { latestSlugs } from '../../../src/ledger/reach.ts';
import { variantsOf } from '../../../src/ledger/releases/variants.ts';
import type { SiteId } from '../../../src/ledger/sites/site-types.ts';
import { badTransfer } from '../../../src/sites/files/file-service.ts';
import {
  blobsToShip,
  planDelivery,
  withLocalBlobs,
  type Delivery,
} from '../../../src/sites/files/plan-delivery.ts';
import type { Shipment } from '../../../src/sites/files/shipment.ts';
import {
  isBuildNeedless,
  lacksStack,
  siteHostsOf,
  type HostKind,
} from '../../../src/sites/files/site-hosts.ts';
import { isOwnStack } from '../../../src/stacks.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import type { FileFetcher } from './file-fetcher.ts';
import type { FileParts } from './parts.ts';
import { takesStackOfSlug } from '../../../src/sites/stacks/site-stacks.ts';

/** The latest release may be a local admin's, or one that failed. */
const SIMILAR_RELEASES = 2;
/** Importing a stack takes minutes on an SD card. */
const SWITCH_MS = 30 * 60_000;

export type SlugWish = { readonly site: SiteId; readonly shipment: Shipment; readonly app: App | null };

export async function fetchSlug(
  parts: FileParts,
  fetcher: FileFetcher,
  { site, shipment, app }: SlugWish,
  signal: AbortSignal,
): Promise<ArrivedSlug> {
  const { localPeer, siteLinks } = parts;
  const view = localPeer.view();
  const plan = planDelivery(shipment, siteHostsOf(view, localPeer.peers()));
  if (plan.tag === 'unfit') throw new PlatformError('invalid_params', `Cannot run the app: ${plan.why}`);
  const needed = new Set([...blobsToShip(plan).keys(), ...plan.stacks.map(({ blob }) => blob)]);
  const files = shipment.files.filter(({ blob }) => needed.has(blob));
  // A stack that the site has built itself has mostly the same Debian packages.
  const stacks = isOwnStack(plan.slug.stack) ? [...view.stacks.values()].map(({ blob }) => blob) : [];
  const local = await fetcher.fetch(
    { links: siteLinks, site },
    files,
    [...earlierBlobs(app), ...stacks],
    signal,
  );
  const localOf = (id: BlobId): LocalBlob => {
    const found = local.get(id);
    if (found === undefined) throw badTransfer('the order does not describe all files of the release');
    return found;
  };
  if (isBuildNeedless(localPeer.view(), localPeer.peers(), plan.stacks))
    await localPeer.command({ type: 'stack.order', order: null }, BY_KITH);
  for (const offer of shipment.stacks.filter(({ blob }) => needed.has(blob))) {
    const { key, name, blob, madeAt } = offer;
    const { id, bytes } = localOf(blob);
    // The site may have got a stack during the download.
    const isFirst = plan.stacks.includes(offer) && !localPeer.view().stacks.has(key);
    if (isFirst || takesStackOfSlug(localPeer.view(), app, { ...offer, blob: id }, Date.now()))
      await localPeer.command(
        { type: 'stack.set', name, arch: key, blob: id, bytes, ...(madeAt !== undefined && { madeAt }) },
        BY_KITH,
      );
  }
  await awaitContainers(parts, plan, signal);
  return withLocalBlobs(plan, localOf);
}

function earlierBlobs(app: App | null): readonly BlobId[] {
  if (app === null) return [];
  return latestSlugs(app)
    .slice(0, SIMILAR_RELEASES)
    .flatMap((slug) => [...blobsToShip({ slug, variants: variantsOf(app, slug) })])
    .flatMap(([blob, isPacked]) => (isPacked ? blob : []));
}

/** A host that got a dyno or a database before its switch would stay with processes. */
async function awaitContainers(
  { localPeer }: FileParts,
  { switching }: Delivery,
  signal: AbortSignal,
): Promise<void> {
  const kinds = (): readonly HostKind[] => {
    const live = localPeer.peers().filter(({ verdict }) => verdict === 'alive');
    return siteHostsOf(localPeer.view(), live).kinds.filter(({ arch }) => switching.includes(arch));
  };
  if (await localPeer.when(() => !kinds().some(lacksStack), { withinMs: SWITCH_MS, signal })) return;
  if (!kinds().some(({ docker }) => docker === 'running'))
    throw new PlatformError('unavailable', 'No host has switched to containers yet', {
      hint: 'See why with `kith stack` at the site',
    });
}
