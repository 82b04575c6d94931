import { VERSIONED_FEATURES, type Harm } from '../../../api/hosts/versioned-features.ts';
import { peerRef } from '../../../api/peer-names.ts';
import type { PeerStatus } from '../../../interfaces/local-peer.ts';
import type { View } from '../../../ledger/view.ts';
import { haveUpgraded } from '../../../upgraded.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';

/** The features in use that a member's agent does not know. */
export function ignoredFeatures(
  view: View,
  statuses: readonly PeerStatus[],
  features: typeof VERSIONED_FEATURES = VERSIONED_FEATURES,
): readonly Problem[] {
  const withDocker = statuses.filter(({ facts }) => facts?.runtime === 'docker');
  return features.flatMap(({ name, effect = '', format, isUsed, needsDocker, harm }) => {
    const older = olderAgents(view, needsDocker ? withDocker : statuses, name + effect, format, harm);
    return older.length > 0 && isUsed(view) ? older : [];
  });
}

export function olderAgents(
  view: View,
  statuses: readonly PeerStatus[],
  rules: string,
  format: number,
  harm: Harm = 'major',
): readonly Problem[] {
  return olderHosts(view, statuses, format).map((host) =>
    problem('placement_rules_ignored', { host, rules, harm }),
  );
}

export function olderHosts(view: View, statuses: readonly PeerStatus[], format: number): readonly string[] {
  return statuses
    .filter((each) => view.members.get(each.peer)?.state === 'member' && !haveUpgraded([each], format))
    .map(({ peer }) => peerRef(view, peer).name);
}
