/* A site's duty: it fetches the stack images that its office orders. See src/sites/stacks/site-stacks.ts. */
import type { PeerId } from '../../../src/ids.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Setbacks } from '../../../src/interfaces/setbacks.ts';
import type { SiteFiles } from '../../../src/interfaces/site-files.ts';
import type { SiteLinks } from '../../../src/interfaces/site-links.ts';
import { builtOn } from '../../../src/ledger/cluster/stack-image.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { latestSlugs } from '../../../src/ledger/reach.ts';
import { subjectOfDuty } from '../../../src/ledger/rollouts/rollout-duties.ts';
import type { SiteId } from '../../../src/ledger/sites/site-types.ts';
import { dueStacks, keyBelow } from '../../../src/sites/stacks/site-stacks.ts';
import { STACK_PART } from '../../../src/sites/stacks/stack-part.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { untilNews } from './until-news.ts';
import type { OfferedStack } from '../../../src/sites/files/shipment.ts';

type Parts = {
  readonly localPeer: LocalPeer;
  readonly siteLinks: SiteLinks;
  readonly siteFiles: SiteFiles;
  readonly blobs: Blobs;
  readonly others: () => readonly PeerId[];
  readonly setbacks: Setbacks;
};

const IDLE_MS = 10 * 60_000;
const CALM_MS = 1_000;
const COPIES_ELSEWHERE = 2;

export async function takeStacks(parts: Parts, duty: Duty, signal: AbortSignal): Promise<void> {
  const site = subjectOfDuty(duty);
  while (!signal.aborted) {
    const [image] = parts.siteLinks.contact(site).isConnected ? dueAt(parts, site) : [];
    if (image === undefined) {
      parts.setbacks.succeeded(duty);
      await untilNews(parts, IDLE_MS, signal);
    } else await take(parts, site, image, signal);
    await pause(CALM_MS, signal);
  }
}

function dueAt({ localPeer, siteLinks }: Parts, site: SiteId): readonly OfferedStack[] {
  return dueStacks(localPeer.view(), siteLinks.orderOf(site, STACK_PART), Date.now());
}

async function take(
  parts: Parts,
  site: SiteId,
  { key, name, madeAt, file }: OfferedStack,
  signal: AbortSignal,
): Promise<void> {
  const { localPeer, siteFiles, blobs, others } = parts;
  const { stacks, apps } = localPeer.view();
  const slug = apps
    .values()
    .flatMap(latestSlugs)
    .find((each) => keyBelow(each) === key);
  const similar = stacks.get(key)?.blob ?? (slug && builtOn(slug)?.id) ?? [];
  if (stacks.has(key)) await siteFiles.mustHaveRoomFor(file, 'fetch the stack from the office');
  const { id, bytes } = await siteFiles.fetchBlob(site, file, [similar].flat(), signal);
  // During the download, the order may have changed, or a newer image may have arrived.
  if (!dueAt(parts, site).some((due) => due.key === key && due.madeAt === madeAt)) return;
  await localPeer.command({ type: 'stack.set', name, arch: key, blob: id, bytes, madeAt }, BY_KITH);
  // Only after the op do the other hosts know which image to build it from.
  await blobs.replicate(id, others(), COPIES_ELSEWHERE, signal);
}
