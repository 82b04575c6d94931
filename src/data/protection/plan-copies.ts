import { peerRef } from '../../api/peer-names.ts';
import { FAILOVER_HOSTS_MIN, hostCount } from '../../api/survival/live-copy.ts';
import type { PeerId } from '../../ids.ts';
import { copyChoice, failoverChoice } from '../../ledger/protection/opt-outs.ts';
import { policyOf } from '../../ledger/protection/policy.ts';
import { failsOver, mirrorOf, writerOf } from '../../ledger/volumes/holders.ts';
import type { MirrorWish } from '../../ledger/volumes/mirror-types.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import { mirrorHosts, tiedUsers } from '../live-copies/mirror-hosts.ts';
import { mirrorStatus } from '../../lib/reports/mirror-status.ts';
import { areNear, placesOf } from '../../hosts/nearness/places.ts';
import { canNeverRun, lastingObstacle, whyNotBegin } from './failover-rules.ts';
import type { Room } from './room.ts';
import { type Finding, isNew, isOfServer, liveHost, type Sight, subjectOfVolume } from './sight.ts';

/** Volumes that are mounted together. They share one holder and one mode. */
export type Group = readonly [OwnedVolume, ...OwnedVolume[]];

/** A null `whyManual` stands for automatic failover. */
type Goal = { readonly holder: PeerId | null; readonly whyManual: string | null };

const OFF: MirrorWish = { isOn: false, peer: null, failover: 'manual', inherits: 'all' };

export function* planCopies(sight: Sight, room: Room, group: Group): Generator<Finding> {
  const [first] = group;
  if (!isAtRest(sight, group)) return;
  if (tiedUsers(sight.view, first).length === 0 && isNew(sight, first) && !hasCopy(first)) return;
  const copied = group.filter((owned) => wantsCopy(sight, group, owned));
  const goal = goalOf(sight, room, group, copied);
  if (goal.holder !== null)
    room.promise(
      goal.holder,
      copied.filter(
        ({ volume }) => mirrorOf(volume)?.peer !== goal.holder && volume.mirror?.peer !== goal.holder,
      ),
    );
  for (const owned of group) {
    if (copied.includes(owned)) yield* planCopy(sight, room, owned, goal);
    else if (hasCopy(owned)) yield change(owned, OFF, 'loses its live copy');
    else if (!isOfServer(sight, owned) && policyOf(sight.view).hasCopies)
      yield { tag: 'opt-out', subject: subjectOfVolume(owned), text: 'has no live copy' };
  }
}

/**
 * Nothing changes while a takeover is possible. If one side of a split ended the leases while the other failed over, the
 * volume would have two writers. And the copy of a lost or outdated volume may be the only good one.
 */
function isAtRest(sight: Sight, group: Group): boolean {
  const writer = writerOf(group[0].volume);
  const isAway = (peer: PeerId): boolean =>
    liveHost(sight, peer) === null && sight.view.members.get(peer)?.state === 'member';
  const host = liveHost(sight, writer);
  if (host === null || host.disk?.trouble !== undefined) return false;
  return group.every(
    ({ volume }) =>
      volume.ready &&
      volume.hold === null &&
      writerOf(volume) === writer &&
      (volume.mirror?.roles?.primary.peer ?? writer) === writer &&
      !(failsOver(volume) && isAway(mirrorOf(volume)?.peer ?? writer)) &&
      mirrorStatus(sight.peers, volume)?.isAhead !== true,
  );
}

function wantsCopy(sight: Sight, group: Group, owned: OwnedVolume): boolean {
  if (owned.volume.mirror !== undefined && owned.volume.mirror.inherits !== 'all') return hasCopy(owned);
  if (!policyOf(sight.view).hasCopies || isOfServer(sight, owned)) return false;
  return hasCopy(owned) || !group.every(({ volume }) => volume.isSilenced === true);
}

function goalOf(sight: Sight, room: Room, group: Group, copied: readonly OwnedVolume[]): Goal {
  const [first] = group;
  const able = mirrorHosts(sight.view, sight.peers, first);
  const places = placesOf(sight.peers);
  const hasRoom = (peer: PeerId): boolean => {
    const host = liveHost(sight, peer);
    return host !== null && areNear(places, writerOf(first.volume), peer) && room.fits(host, copied, 'copy');
  };
  const lead = copied.find(hasCopy)?.volume;
  const named = able.find((peer) => peer === lead?.mirror?.peer);
  const holder = lead === undefined ? able.find(hasRoom) : (named ?? mirrorOf(lead)?.peer);
  const obstacle = choiceAgainstFailover(sight, group, copied) ?? lastingObstacle(sight, first);
  if (obstacle !== null) return { holder: holder ?? null, whyManual: obstacle };
  const hasBegun = copied.some(({ volume }) => failsOver(volume));
  if (holder === undefined) return { holder: null, whyManual: hasBegun ? null : 'its copy has no host yet' };
  if (hasBegun && !canNeverRun(sight, first, holder)) return { holder, whyManual: null };
  const whyManual = whyNotBegin(sight, first, holder);
  const mayMove =
    whyManual !== null &&
    canNeverRun(sight, first, holder) &&
    copied.every(({ volume }) => copyChoice(volume) === 'policy');
  const better = mayMove
    ? able.find((peer) => whyNotBegin(sight, first, peer) === null && hasRoom(peer))
    : undefined;
  return better === undefined ? { holder, whyManual } : { holder: better, whyManual: null };
}

function choiceAgainstFailover(sight: Sight, group: Group, copied: readonly OwnedVolume[]): string | null {
  if (!policyOf(sight.view).hasFailover) return 'the policy has failover off';
  const other = group.find(
    (owned) => !copied.includes(owned) || (failoverChoice(owned.volume) === 'off' && sight.adopts !== true),
  );
  return other === undefined ? null : `it is mounted together with "${other.volume.name}", which does not`;
}

function* planCopy(
  sight: Sight,
  room: Room,
  owned: OwnedVolume,
  { holder, whyManual }: Goal,
): Generator<Finding> {
  const { view } = sight;
  const { volume } = owned;
  const [subject, choice] = [subjectOfVolume(owned), failoverChoice(volume)];
  if (choice === 'own') return;
  if (choice === 'off' && sight.adopts !== true) {
    if (policyOf(view).hasFailover)
      yield { tag: 'opt-out', subject, text: 'has a live copy that takes over only by command' };
    return;
  }
  if (holder === null && !hasCopy(owned)) {
    if (hostCount(view) > 1)
      yield {
        tag: sight.isMeasuring?.(owned) === true ? 'wait' : 'gap',
        subject,
        text: `has no live copy, because ${room.whyNone([owned])}`,
      };
    return;
  }
  // The policy promises a smaller cluster no failover.
  if (whyManual !== null && policyOf(view).hasFailover && hostCount(view) >= FAILOVER_HOSTS_MIN)
    yield { tag: 'gap', subject, text: `does not fail over, because ${whyManual}` };
  const isDue = (whyManual === null) !== failsOver(volume);
  // Under roles that are still in sync from before, the dynos have dropped their leases.
  const isLeavingSync = !failsOver(volume) && volume.mirror?.roles?.isInSync === true;
  const switches = isDue && !isLeavingSync;
  if (isDue && !switches)
    yield {
      tag: 'wait',
      subject,
      text: 'changes its failover once its hosts have agreed',
    };
  const isAuto = switches !== failsOver(volume);
  const isOwn = copyChoice(volume) === 'own';
  // A named host would keep the copy however long it is off, so the name stays only until the copy has begun there.
  const before = volume.mirror?.peer ?? null;
  const seat = mirrorOf(volume)?.peer;
  const isOnItsWay = seat === holder || (seat === undefined && before === null);
  const steered = hasCopy(owned) && isOnItsWay ? null : holder;
  const peer = isOwn ? before : steered;
  if (hasCopy(owned) && !switches && peer === before) return;
  const texts = [
    ...(isOwn || peer === null ? [] : [`gets a live copy on ${peerRef(view, peer).name}`]),
    ...(switches ? [`${isAuto ? 'gets' : 'loses'} automatic failover`] : []),
  ];
  yield change(
    owned,
    {
      isOn: true,
      peer: peer !== null && view.members.get(peer)?.state === 'member' ? peer : null,
      failover: isAuto ? 'auto' : 'manual',
      inherits: isOwn ? 'failover' : 'all',
    },
    texts.join(', and ') || 'keeps its live copy',
  );
}

function hasCopy({ volume }: OwnedVolume): boolean {
  return volume.mirror?.isOn === true;
}

function change(owned: OwnedVolume, wish: MirrorWish, text: string): Finding {
  const { app, volume } = owned;
  const command = {
    type: 'volume.mirror',
    app: app.id,
    volume: volume.id,
    wish,
    after: volume.mirror?.by ?? null,
  } as const;
  return { tag: 'write', subject: subjectOfVolume(owned), text, command };
}
