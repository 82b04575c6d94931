import { backOffMs, type BackOff } from '../../../src/back-off.ts';
import { messageOf } from '../../../src/errors.ts';
import type { BlobId } from '../../../src/ids.ts';
import { isOlderBuild } from '../../../src/ledger/upgrades/older-build.ts';
import type { Upgrade, UpgradeReport } from '../../../src/ledger/upgrades/upgrade-types.ts';
import { BUILD } from '../../lib/own-build.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { removeIfDamaged } from '../../lib/files/remove-if-damaged.ts';
import { isPrivate, readChoice } from './choice.ts';
import { INSTALLED_VERSION } from './launch.ts';
import { mustLoad, pruneVersions, storeVersion } from './stored-versions.ts';
import type { UpgradeParts } from './upgrade-parts.ts';

export type Outcome = Omit<UpgradeReport, 'upgrade'>;

const FETCH_MS = 30 * 60_000;
const FETCH_TRIES = 5;
const RETRY: BackOff = { firstMs: 5_000, maxMs: 20_000 };

/** How the upgrade ends on this host, or null if the host still has to switch. */
export function outcomeHere({ config }: UpgradeParts, upgrade: Upgrade): Outcome | null {
  const { id, version, bundles, mayDowngrade } = upgrade;
  if (version === BUILD) return { stage: 'done', note: '' };
  if (!config.takesUpgrades) return skipped('This host has the setting `upgrades` off');
  if (isOlderBuild(version, INSTALLED_VERSION))
    return skipped(`The installed package is newer (${INSTALLED_VERSION})`);
  if (isOlderBuild(version, BUILD) && !mayDowngrade) return skipped('This host runs a newer version');
  if (bundles[process.arch] === undefined)
    return skipped(`The upgrade has no package for ${process.arch}. Upgrade again with one`);
  if (!isPrivate(config.dir))
    return skipped(
      `Another user can change "${config.dir}" or a folder above it. Fix that, then run \`kith upgrade:retry\``,
    );
  const { failure } = readChoice(config.dir);
  return failure?.upgrade === id ? { stage: 'failed', note: `${failure.reason}. Back on ${BUILD}` } : null;
}

/** Fetches, unpacks and loads the new version, without disturbing the running one. */
export async function prepare(parts: UpgradeParts, version: string, blob: BlobId): Promise<Outcome> {
  const { config, blobs, closing, log } = parts;
  try {
    await pruneVersions(config.dir, blob);
    await removeIfDamaged(blobs, blob);
    await fetchBundle(parts, blob);
    await storeVersion(config.dir, { version, blob }, blobs.path(blob));
    await mustLoad(config.dir, { version, blob }, config.upgradeWaitMs, closing);
    return { stage: 'ready', note: '' };
  } catch (err) {
    closing.throwIfAborted();
    log.error({ err, version }, 'failed to prepare the upgrade');
    return { stage: 'failed', note: messageOf(err) };
  }
}

async function fetchBundle({ blobs, holders, closing }: UpgradeParts, blob: BlobId): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await blobs.fetch(
        blob,
        holders(blob),
        AbortSignal.any([closing, AbortSignal.timeout(FETCH_MS)]),
      );
    } catch (error) {
      if (tries === FETCH_TRIES || closing.aborted) throw error;
      await pause(backOffMs(RETRY, tries, Math.random()), closing);
    }
  }
}

function skipped(note: string): Outcome {
  return { stage: 'skipped', note };
}
