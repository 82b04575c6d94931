/* A site's duty: it fetches the version of Kith that its office orders, and starts an ordinary upgrade with it. */
import { upgradeResource } from '../../../src/api/hosts/upgrade.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { BlobId } from '../../../src/ids.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Setbacks } from '../../../src/interfaces/setbacks.ts';
import type { SiteFiles } from '../../../src/interfaces/site-files.ts';
import type { SiteLinks } from '../../../src/interfaces/site-links.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { subjectOfDuty } from '../../../src/ledger/rollouts/rollout-duties.ts';
import type { SiteId } from '../../../src/ledger/sites/site-types.ts';
import { judgeUpgrade, upgradeIdOf } from '../../../src/sites/upgrades/judge-upgrade.ts';
import { UPGRADE_PART, type WantedUpgrade } from '../../../src/sites/upgrades/upgrade-part.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { bundleSignedPackages } from '../../lib/signed-package.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { untilNews } from './until-news.ts';

type Parts = {
  readonly localPeer: LocalPeer;
  readonly siteLinks: SiteLinks;
  readonly siteFiles: SiteFiles;
  readonly blobs: Blobs;
  readonly setbacks: Setbacks;
};
type Due = { readonly site: SiteId; readonly wanted: WantedUpgrade; readonly key: string | null };

/** A host with an older version may return without any change of the ledger. */
const IDLE_MS = 60_000;
const CALM_MS = 1_000;

export async function takeUpgrades(parts: Parts, duty: Duty, signal: AbortSignal): Promise<void> {
  const site = subjectOfDuty(duty);
  while (!signal.aborted) {
    const due = parts.siteLinks.contact(site).isConnected ? dueUpgrade(parts, site) : null;
    if (due === null) {
      parts.setbacks.succeeded(duty);
      await untilNews(parts, IDLE_MS, signal);
    } else await start(parts, due, signal);
    await pause(CALM_MS, signal);
  }
}

function dueUpgrade({ localPeer, siteLinks }: Parts, site: SiteId): Due | null {
  const wanted = siteLinks.orderOf(site, UPGRADE_PART)?.wanted ?? null;
  if (wanted === null) return null;
  const [view, peers] = [localPeer.view(), localPeer.peers()];
  const isDue =
    judgeUpgrade(view, peers, wanted).state === 'preparing' &&
    upgradeResource(view, peers).state !== 'rolling';
  return isDue ? { site, wanted, key: view.upgradeKey } : null;
}

async function start(parts: Parts, due: Due, signal: AbortSignal): Promise<void> {
  const { localPeer } = parts;
  const { site, wanted, key } = due;
  const bundles: Record<string, BlobId> = {};
  for (const [arch, bundle] of Object.entries(wanted.bundles)) {
    // A host that is off may be of any architecture.
    if (!localPeer.peers().some(({ facts }) => (facts?.arch ?? arch) === arch)) continue;
    const similar = Object.values(localPeer.view().upgrade?.bundles ?? {});
    bundles[arch] =
      key === null
        ? (await parts.siteFiles.fetchBlob(site, bundle, similar, signal)).id
        : await fetchSigned(parts, { ...due, key }, arch, signal);
  }
  // During the download, the rollout may have halted, or an admin may have pinned a key.
  const still = dueUpgrade(parts, site);
  if (still?.wanted.edition !== wanted.edition || still.key !== key) return;
  const target = { id: upgradeIdOf(wanted), version: wanted.version, bundles, mayDowngrade: false };
  await localPeer.command({ type: 'upgrade.set', target }, BY_KITH);
}

/** With a pinned key, the site trusts neither the office's bundle nor the version that the office states. */
async function fetchSigned(
  { siteFiles, blobs }: Parts,
  { site, wanted, key }: Due & { readonly key: string },
  arch: string,
  signal: AbortSignal,
): Promise<BlobId> {
  const deb = wanted.signed?.files[arch];
  if (deb === undefined)
    throw new PlatformError('invalid_params', `The order has no signed package for ${arch}`);
  const { id } = await siteFiles.fetchBlob(site, deb.file, [], signal);
  const [made] = await bundleSignedPackages(blobs, [{ sha256: id, signature: deb.signature }], key);
  if (made?.version === wanted.version && made.arch === arch) return made.blob;
  throw new PlatformError('invalid_params', `The signed package is not Kith ${wanted.version} for ${arch}`);
}
