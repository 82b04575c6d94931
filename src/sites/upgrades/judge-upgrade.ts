import { keyFingerprint } from '../../api/hosts/package-signature.ts';
import { upgradeResource, type UpgradeResource } from '../../api/hosts/upgrade.ts';
import { uuidOf } from '../../lib/names/uuids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { isOlderBuild } from '../../ledger/upgrades/older-build.ts';
import { NOTE_LENGTH_MAX } from '../../ledger/upgrades/upgrade-types.ts';
import type { View } from '../../ledger/view.ts';
import type { SiteUpgradeReport, WantedUpgrade } from './upgrade-part.ts';

type Verdict = Pick<SiteUpgradeReport, 'state' | 'reason'>;

/** The id of the site's own upgrade. Each edition is tried once. */
export function upgradeIdOf({ edition }: WantedUpgrade): string {
  return uuidOf('site upgrade', edition);
}

/** A site's progress towards the version that its office wants. An order never takes a host to an older version. */
export function judgeUpgrade(
  view: View,
  peers: readonly PeerStatus[],
  wanted: WantedUpgrade | null,
): SiteUpgradeReport {
  const own = upgradeResource(view, peers);
  const live = peers.flatMap(({ verdict, facts }) =>
    verdict === 'down' || verdict === 'gone' ? [] : (facts ?? []),
  );
  const [running = null] = live.map(({ version }) => version).sort((a, b) => (isOlderBuild(a, b) ? -1 : 1));
  const behind = live.filter(({ version }) => isOlderBuild(version, wanted?.version));
  return {
    edition: wanted?.edition ?? null,
    running,
    ...(wanted === null ? plain('live') : verdictOf(own, behind, wanted, view.upgradeKey)),
  };
}

function verdictOf(
  own: UpgradeResource,
  behind: readonly { readonly peer: string; readonly arch: string }[],
  wanted: WantedUpgrade,
  key: string | null,
): Verdict {
  // A host already runs the new version during its trial, and may still go back.
  if (own.state === 'rolling' && own.version === wanted.version) return plain('releasing');
  if (behind.length === 0) return plain('live');
  if (own.id === upgradeIdOf(wanted)) {
    const stuck = own.hosts.find(
      ({ id, state }) =>
        state === 'failed' ||
        (['skipped', 'reverted'].includes(state) && behind.some(({ peer }) => peer === id)),
    );
    return stuck === undefined ? plain('releasing') : failed(`Host "${stuck.name}": ${stuck.note}`);
  }
  if (key !== null && wanted.signed?.key !== key)
    return failed(
      `The site takes only packages that are signed by ${keyFingerprint(key)}. Pin that key at the office, and upgrade again`,
    );
  const lacking = behind.find(({ arch }) => wanted.bundles[arch] === undefined);
  return lacking === undefined
    ? plain('preparing')
    : failed(`The upgrade has no package for ${lacking.arch}. Upgrade the office again with one`);
}

function plain(state: Verdict['state']): Verdict {
  return { state, reason: null };
}

function failed(reason: string): Verdict {
  return { state: 'failed', reason: reason.slice(0, NOTE_LENGTH_MAX) };
}
