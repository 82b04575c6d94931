import { CRASHES_FORGIVEN_MS } from '../../limits/crashes.ts';
import { hasLimitSettings } from '../../limits/own-limits.ts';
import type { Problem } from '../../examination.ts';
import type { PeerFacts } from '../../facts.ts';
import type { SlotKey } from '../../ids.ts';
import { parseSlotKey } from '../../ids.ts';
import { isNormalWait } from '../../limits/lease-waits.ts';
import { groupProblems } from './doctor-groups.ts';
import { hasSealedWords } from '../../ledger/containers/sealed-settings.ts';
import {
  FORMAT_WITH_CONTAINERS,
  FORMAT_WITH_HEALTH_CHECKS,
  FORMAT_WITH_REGISTRY,
  FORMAT_WITH_SEALED_WORDS,
  FORMAT_WITH_SHARES,
  FORMAT_WITH_OUTCOMES,
  FORMAT_WITH_PRIVILEGES,
} from '../../ledger/format.ts';
import { runningImage } from '../../ledger/images/running-image.ts';
import { PER_TYPE_ARCH } from '../../ledger/releases/type-images.ts';
import { hasPrivileges, privilegeProblems } from './doctor-privileges.ts';
import { healthChecksOf } from '../dynos/health-check.ts';
import type { View } from '../../ledger/view.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { BRAKED } from '../../placement/types.ts';
import { liveApps } from '../app.ts';
import { peerRef } from '../peer-names.ts';
import { fragileSingletons, hasPlacementRules, olderAgents } from '../dynos/placement-rules.ts';
import { slotDyno } from '../dynos/slot-dyno.ts';
import { nameApp } from '../../text/name-app.ts';
import { isDotted } from '../../settings/dotted-names.ts';

const SLOW_START_MS = 60_000;
/** A peer may report 100 problems in all. */
const SLOW_STARTS_MAX = 10;

export type Unplaced = { readonly slot: SlotKey; readonly reason: string };

/** Reports crashing dynos with their last exit, and dynos that cannot be placed for another reason. */
export function dynoProblems(
  view: View,
  statuses: readonly PeerStatus[],
  unplaced: readonly Unplaced[],
  now: number,
): readonly Problem[] {
  const crashing = new Map(statuses.flatMap((status) => crashesAt(view, status, now)));
  const moved = new Map(
    statuses.flatMap((status) => movedFrom(view, status)).filter(([slot]) => !crashing.has(slot)),
  );
  const others = unplaced.filter(({ slot }) => !crashing.has(slot));
  return [
    ...crashing.values(),
    ...moved.values(),
    ...statuses.flatMap((status) => failingChecks(view, status)),
    ...statuses.flatMap((status) => awaitedReleases(view, status)),
    ...olderAgents(view, statuses, 'health checks', FORMAT_WITH_HEALTH_CHECKS).filter(() => hasChecks(view)),
    ...others.map((each) => unplacedProblem(view, each, startsSoon(statuses, each, now))),
    ...(liveApps(view).some(({ canary, redirect, hsts }) => (canary ?? redirect ?? hsts) !== null)
      ? olderAgents(view, statuses, 'canaries, HTTPS redirects and HSTS')
      : []),
    ...(liveApps(view).some(({ features }) => features.has('http-session-affinity'))
      ? olderAgents(view, statuses, 'session affinity')
      : []),
    ...(liveApps(view).some(({ recent }) => recent.slugs[0]?.slug.arch === PER_TYPE_ARCH)
      ? olderAgents(view, statuses, 'apps with several images', FORMAT_WITH_REGISTRY)
      : []),
    ...(liveApps(view).some((app) => app.containers.size > 0 || runningImage(app) !== null)
      ? olderAgents(
          view,
          statuses.filter(({ facts }) => facts?.runtime === 'docker'),
          'container settings, and runs pulled images wrongly',
          FORMAT_WITH_CONTAINERS,
        )
      : []),
    ...(liveApps(view).some((app) =>
      app.containers.values().some(({ settings }) => hasLimitSettings(settings)),
    )
      ? olderAgents(
          view,
          statuses,
          'the limits of unsized dynos, and runs them as Basic',
          FORMAT_WITH_PRIVILEGES,
        )
      : []),
    ...(liveApps(view).some(
      ({ current, releases }) => current !== null && releases.get(current)?.config.keys().some(isDotted),
    )
      ? olderAgents(
          view,
          statuses,
          'config vars with dots, and runs dynos without them',
          FORMAT_WITH_PRIVILEGES,
        )
      : []),
    ...(liveApps(view).some(hasSealedWords)
      ? olderAgents(
          view,
          statuses.filter(({ facts }) => facts?.runtime === 'docker'),
          'the sealed values in Compose commands, and cannot start those services',
          FORMAT_WITH_SEALED_WORDS,
        )
      : []),
    ...(liveApps(view).some(({ shares }) => shares.size > 0)
      ? olderAgents(view, statuses, 'shared volumes, and runs their dynos without them', FORMAT_WITH_SHARES)
      : []),
    ...(liveApps(view).some(hasPrivileges)
      ? olderAgents(
          view,
          statuses,
          'privileges, and lets users other than admins change apps that have them',
          FORMAT_WITH_PRIVILEGES,
        )
      : []),
    ...(liveApps(view).some(({ layout }) => layout !== null)
      ? olderAgents(
          view,
          statuses,
          'the settings for monorepos, and cannot build those apps',
          FORMAT_WITH_OUTCOMES,
        )
      : []),
    ...privilegeProblems(view),
    ...(hasPlacementRules(view) ? olderAgents(view, statuses) : []),
    ...liveApps(view).flatMap((app) => fragileSingletons(view, app)),
    ...groupProblems(view, statuses),
  ];
}

/**
 * Ignores a single crash that a restart fixed. Reports a dyno that is down or has crashed repeatedly, until it has
 * stayed up for `CRASHES_FORGIVEN_MS`.
 */
function crashesAt(
  view: View,
  { peer, verdict, facts }: PeerStatus,
  now: number,
): readonly (readonly [SlotKey, Problem])[] {
  if (facts === null || verdict !== 'alive') return [];
  return facts.dynos
    .filter(
      ({ crashes, phase, since }) =>
        phase === 'crashed' || (crashes > 1 && !(phase === 'up' && now - since >= CRASHES_FORGIVEN_MS)),
    )
    .map(({ slot, crashes }) => {
      const { dyno, app } = nameOf(view, slot);
      const end = facts.ends?.[slot];
      return [
        slot,
        {
          id: 'dyno_crashing',
          about: processOf(view, slot),
          severity: 'error',
          message: `${dyno} of "${app}" is crashing on "${peerRef(view, peer).name}": ${end === undefined ? '' : `it ${end}, `}${times(crashes)} in a row`,
          hint: `See why: \`kith logs -a ${app} --dyno ${dyno}\``,
        },
      ];
    });
}

/**
 * The next host counts crashes from zero. Without this, a dyno that crashes everywhere would look healthy after each
 * move, and never cause an alarm. See `src/placement/resting.ts`.
 */
function movedFrom(
  view: View,
  { peer, verdict, facts }: PeerStatus,
): readonly (readonly [SlotKey, Problem])[] {
  if (facts === null || verdict !== 'alive') return [];
  return facts.shy
    .filter((slot) => !facts.dynos.some((dyno) => dyno.slot === slot))
    .map((slot) => {
      const { dyno, app } = nameOf(view, slot);
      return [
        slot,
        {
          id: 'dyno_crashing',
          about: processOf(view, slot),
          severity: 'warning',
          message: `${dyno} of "${app}" kept crashing on "${peerRef(view, peer).name}", and has left that host`,
          hint: `See why: \`kith logs -a ${app} --dyno ${dyno}\``,
        },
      ];
    });
}

function failingChecks(view: View, { verdict, facts }: PeerStatus): readonly Problem[] {
  if (facts?.checkProblems === undefined || verdict !== 'alive') return [];
  return facts.dynos.flatMap(({ slot, dyno: id }) => {
    const problem = facts.checkProblems?.[id];
    if (problem === undefined) return [];
    const { dyno, app } = nameOf(view, slot);
    return {
      id: 'health_check_failing',
      about: processOf(view, slot),
      severity: 'warning',
      message: `${dyno} of "${app}" does not pass its health check on "${facts.name}": ${problem}`,
      hint: `See \`kith checks -a ${app}\` and \`kith logs -a ${app} --dyno ${dyno}\``,
    };
  });
}

function awaitedReleases(view: View, { verdict, facts }: PeerStatus): readonly Problem[] {
  if (facts?.slugWaits === undefined || verdict !== 'alive') return [];
  return facts.dynos.flatMap(({ slot, dyno: id }) => {
    const problem = facts.slugWaits?.[id] ?? '';
    if (problem === '') return [];
    const { dyno, app } = nameOf(view, slot);
    return {
      id: 'release_not_fetched',
      about: processOf(view, slot),
      severity: 'warning',
      message: `${dyno} of "${app}" runs an earlier release, because the next one is not on "${facts.name}" yet: ${problem}`,
      hint: "Kith keeps trying. Check that host's free space, and its links with `kith peers`",
    };
  });
}

function hasChecks(view: View): boolean {
  return liveApps(view)
    .flatMap(healthChecksOf)
    .some(({ checks }) => checks.length > 0);
}

/** Reports dynos that take long to come up. Each peer checks its own, because `since` is by its clock. */
export function slowStarts(view: View, { name, dynos, waits }: PeerFacts, now: number): readonly Problem[] {
  return dynos
    .filter(
      ({ phase, since }) => (phase === 'fetching' || phase === 'starting') && now - since > SLOW_START_MS,
    )
    .filter(({ slot }) => waits?.[slot] === undefined)
    .slice(0, SLOW_STARTS_MAX)
    .map(({ slot, phase, since }) => {
      const { dyno, app } = nameOf(view, slot);
      const doing = phase === 'fetching' ? 'waiting to start' : 'starting';
      return {
        id: 'dyno_slow_start',
        severity: 'warning',
        message: `${dyno} of "${app}" has been ${doing} on "${name}" for ${Math.round((now - since) / 1_000)} seconds`,
        hint: `See \`kith logs -a ${app} --dyno ${dyno}\`, and the host's load in \`kith peers\``,
      };
    });
}

function startsSoon(statuses: readonly PeerStatus[], { slot, reason }: Unplaced, now: number): boolean {
  return statuses
    .flatMap(({ facts }) => facts?.dynos ?? [])
    .some((dyno) => dyno.slot === slot && isNormalWait(reason, now - dyno.since));
}

function unplacedProblem(view: View, { slot, reason }: Unplaced, isNormal: boolean): Problem {
  const { dyno, app } = nameOf(view, slot);
  const found = {
    id: 'dyno_unplaced',
    about: processOf(view, slot),
    message: `${dyno} of "${app}" is not running. ${nameApp(reason, app)}`,
  };
  if (reason.startsWith('The old dyno'))
    return {
      ...found,
      severity: 'error',
      message: `${dyno} of "${app}" cannot be updated. ${nameApp(reason, app)}`,
      hint: `Give a host what it needs, or remove that setting: see \`kith ps:settings -a ${app}\``,
    };
  if (reason.endsWith('is being backed up'))
    return { ...found, severity: 'info', hint: 'It starts when the files are packed. See `kith backups`' };
  if (slotDyno(view, slot).isFollower)
    return {
      ...found,
      severity: 'warning',
      hint: 'It is the follower. Kith replaces it if another host suits',
    };
  return {
    ...found,
    severity: isNormal ? 'info' : 'error',
    hint: isNormal ? 'It starts when the wait is over' : unplacedHint(reason, app, parseSlotKey(slot).type),
    ...(!isNormal &&
      reason.startsWith('Pinned') && { remedy: { type: 'unpin', app, process: parseSlotKey(slot).type } }),
  };
}

function unplacedHint(reason: string, app: string, type: string): string {
  if (reason.startsWith('Pinned'))
    return `Check that host in \`kith peers\`, or run \`kith ps:unpin ${type} -a ${app}\``;
  if (reason === BRAKED || /singleton|--failover manual/.test(reason))
    return 'If this lasts, see `kith peers`: start the hosts that are down, or remove those that are gone for good';
  if (reason.includes('the folder "')) return 'See `kith folders`';
  if (/volume/i.test(reason)) return `See \`kith volumes -a ${app}\``;
  return 'Scale it down, free up capacity, or add a host';
}

function nameOf(view: View, slot: SlotKey): { readonly dyno: string; readonly app: string } {
  const { app, type, index } = slotDyno(view, slot);
  return { dyno: `${type}.${index}`, app: view.apps.get(app)?.name ?? app };
}

function processOf(view: View, slot: SlotKey): string {
  const { app, type } = slotDyno(view, slot);
  return `${app}/${type}`;
}

function times(count: number): string {
  return count === 1 ? 'once' : `${count} times`;
}
