import { liveApps } from '../../api/app.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { View } from '../../ledger/view.ts';
import { withNewStacks } from './after-new-stack.ts';
import { causesFirst } from './causes.ts';
import { linkProblems } from './checks/access.ts';
import { appOutages, dynoProblems } from './checks/apps.ts';
import { promotedServers, serverProblems } from './checks/databases.ts';
import {
  absentHosts,
  diskProblems,
  examinedProblems,
  folderProblems,
  hostProblems,
  runtimeProblems,
  unsentProblems,
} from './checks/hosts.ts';
import { groupProblems, ledgerProblems, splitProblems } from './checks/ledger.ts';
import { expiryProblems, orderProblems, reservedNameProblems } from './checks/names.ts';
import {
  addressProblems,
  differingWebPorts,
  publishedPortProblems,
  routingProblems,
} from './checks/network.ts';
import { awayProblems } from './checks/homes.ts';
import { siteLinkProblems } from './checks/site-links.ts';
import { theftProblems } from './checks/thefts.ts';
import { toldUrlProblems } from './checks/told-urls.ts';
import {
  backupProblems,
  damageProblems,
  liveCopyProblems,
  lostDataProblems,
  takeoverProblems,
  uncopiedProblems,
} from './checks/volumes.ts';
import { bypassProblems, privilegeProblems } from './checks/ways.ts';
import { rolloutProblems } from './checks/rollouts.ts';
import { channelProblems, failedDeploys, releaseProblems, unattendedProblems } from './checks/work.ts';
import { unfinishedUpdates } from './checks/unfinished-updates.ts';
import type { Examination, Problem } from './problem-types.ts';
import { problem } from './problem.ts';
import { liveFacts, type OwnSight } from './sight.ts';
import { hostRuntimes } from '../../deploys/stack/host-runtimes.ts';
import { variantProblems } from './checks/variants.ts';
import { issuedProblems } from './checks/issued.ts';
import { backupSiteProblems, officeBackupProblems } from './checks/backup-sites.ts';
import { withoutTakeovers } from './silent-hosts.ts';
import { markHarm } from './harm.ts';
import { withClues } from './clues.ts';
import { unkeptProblems } from './checks/unkept-data.ts';
import { heldStacks } from './checks/held-stacks.ts';
import { oldSoftware } from './checks/age.ts';
import { isScratchApp } from '../../lib/names/scratch-app.ts';

/** The cluster's problems as this peer sees them, each cause before its effects. */
export function diagnose(sight: OwnSight, examinations: readonly Examination[]): readonly Problem[] {
  const { self, view, statuses, twins, servers, hostDomain, now } = sight;
  // These two no longer hear from the others, so they know nothing else.
  if (twins.copyOf !== null) return [problem('peer_copied', { original: twins.copyOf, copy: 'self' })];
  if (view.members.get(self)?.state === 'removed') return [problem('peer_removed', {})];
  const all = markHarm([
    ...twins.pairs.map(([original, copy]) => problem('peer_copied', { original, copy })),
    ...vitalProblems(sight),
    ...hostProblems(view, statuses),
    ...theftProblems(view),
    ...examinedProblems(view, statuses, examinations),
    ...runtimeProblems(view, hostRuntimes(view, statuses)),
    ...addressProblems(view, statuses),
    ...withNewStacks(sight, dynoProblems(view, statuses, sight.unplaced, now, sight.looks)),
    ...variantProblems(view, statuses),
    ...rolloutProblems(view, statuses, now),
    ...siteLinkProblems(sight),
    ...backupSiteProblems(sight),
    ...officeBackupProblems(sight),
    ...splitProblems(view),
    ...groupProblems(view),
    ...publishedPortProblems(view),
    ...orderProblems(view, now),
    ...lostDataProblems(view, statuses),
    ...uncopiedProblems(view, statuses, servers, now),
    ...unkeptProblems(view, statuses),
    ...damageProblems(view, statuses, now),
    ...awayProblems(sight),
    ...differingWebPorts(view, statuses),
    ...reservedNameProblems(view, hostDomain),
    ...toldUrlProblems(sight),
    ...routingProblems(view),
    ...bypassProblems(view, statuses),
    ...folderProblems(view, statuses),
    ...unattendedProblems(view, now),
    ...privilegeProblems(view),
    ...linkProblems(view),
    ...issuedProblems(view, now),
    ...oldSoftware(sight, examinations),
    ...ledgerProblems(view),
    ...channelProblems(view, sight.showsRecipients === true),
  ]);
  return causesFirst(
    withClues(view, withoutScratchApps(view, all)).filter(({ isUnlisted }) => isUnlisted !== true),
  );
}

/**
 * The cheap part of a diagnosis, which every peer repeats every few seconds. If the sender of notifications dies, the
 * next one thus knows how long each outage has lasted.
 */
export function vitalProblems(sight: OwnSight): readonly Problem[] {
  const { view, statuses, servers, now } = sight;
  const all = withoutTakeovers(sight, [
    ...absentHosts(sight),
    ...liveFacts(statuses).flatMap((facts) => [...diskProblems(view, facts), ...unsentProblems(view, facts)]),
    ...expiryProblems(view, now),
    ...serverProblems(view, statuses, servers, sight.scripts, sight.looks),
    ...liveCopyProblems(view, statuses),
    ...backupProblems(view, statuses, servers),
    ...liveApps(view).flatMap((app) => [
      ...withNewStacks(sight, [...appOutages(sight, app)]),
      ...releaseProblems(app),
    ]),
    ...liveApps(view).flatMap((app) => [...unfinishedUpdates(sight, app), ...heldStacks(view, app)]),
    ...recordedEvents(view, statuses),
  ]);
  return markHarm(withoutScratchApps(view, all));
}

/** A self-test reports on its own apps. Nobody else needs to hear of them. */
function withoutScratchApps({ names }: View, problems: readonly Problem[]): readonly Problem[] {
  return problems.filter(({ app, involves }) => !isScratchApp(names.get(app ?? involves?.app ?? '')));
}

/** The part of a diagnosis that decides the state of each app, by its name. Dashboards ask for it every second. */
export function problemsByApp(sight: OwnSight): ReadonlyMap<string | undefined, readonly Problem[]> {
  const { view, statuses, unplaced, now } = sight;
  const all = [
    ...vitalProblems(sight),
    ...withNewStacks(sight, dynoProblems(view, statuses, unplaced, now)),
    ...routingProblems(view),
  ];
  return Map.groupBy(markHarm(all), ({ app, involves }) => app ?? involves?.app);
}

/** Single events that the ledger remembers. */
export function recordedEvents(view: View, statuses: readonly PeerStatus[]): readonly Problem[] {
  return liveApps(view).flatMap((app) => [
    ...failedDeploys(app),
    ...promotedServers(view, app),
    ...takeoverProblems(view, statuses, app),
  ]);
}
