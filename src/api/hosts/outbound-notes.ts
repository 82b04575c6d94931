import { liveApps } from '../app.ts';
import type { PeerFacts } from '../../facts.ts';
import { networkModeOf } from '../../ledger/containers/network-mode.ts';
import { isRehearsal } from '../../ledger/settings/standing.ts';
import type { View } from '../../ledger/view.ts';

const CURE =
  'They have their real config vars, so take this host off the internet if they send mail or use outside databases';

/** Whether a rehearsal's dynos can reach outside services. The runtime is known only at the end of a restore. */
export function outboundNotes(view: View, runtime: PeerFacts['runtime'] | undefined): readonly string[] {
  if (!isRehearsal(view)) return [];
  if (runtime !== 'docker')
    return [`Dynos can still reach outside services, because they run without Docker here. ${CURE}`];
  const open = liveApps(view)
    .filter(({ containers }) =>
      containers.values().some((each) => networkModeOf({ ...each, ...each.settings }).tag === 'host'),
    )
    .map(({ name }) => name);
  return [
    open.length === 0
      ? 'Dynos cannot connect to anything outside the cluster while it is a rehearsal'
      : `Only these apps can still reach outside services, because they use the host's network: ${open.join(', ')}. ${CURE}`,
  ];
}
