import type { Roles } from '../../ledger/volumes/roles-types.ts';
import { followerName, inSync, outOfSync, sparing, swapped } from './changes.ts';
import { withFollower, withoutFormer, withSuccessor } from './changes.ts';
import { chooseFollower } from './choose-hosts.ts';
import { confirmedOf } from './confirmed.ts';
import { doubtAbout, failedOver, ownDoubt } from './doubt.ts';
import type { FollowerLink, Order } from './replica-types.ts';
import { hasData, isRunning, leads, type SeatDyno, type Server, type Turn } from './roles-state.ts';
import { countFailedJoin, mustDrop, sitsOut } from './slow-follower.ts';
import * as timing from './timing.ts';
import { chooseWitness } from './voting.ts';

/** Writes wait while a joining follower catches up, so it must be close first. */
const JOIN_LAG_BYTES = 1024 ** 2;
/** Under heavy writes it may never get that close, so the limit rises with time. */
const JOIN_LAG_BYTES_PER_MS = 256;
const JOIN_LAG_BYTES_MAX = 64 * 1024 ** 2;
/** Writes pause while a promoted follower applies its backlog. */
const SWITCH_BACKLOG_BYTES = 32 * 1024 ** 2;

/** Advances the server's stage, and returns the roles that the primary wants next. */
export function primaryWish(turn: Turn): Roles | null {
  const { state, world } = turn;
  const { roles } = state.votes;
  const own = world.dynoOf(roles.primary);
  if (roles.isInSync) return wishInSync(turn, own);
  if (state.server.stage !== 'joining') enter(turn, leads(state.server) ? 'leading' : 'passive');
  if (state.unopened !== null) return wishUnopened(turn, own, state.unopened.confirmed);
  // A new follower replaces the only other copy, so this one must be known to work.
  const works =
    roles.version === 0
      ? own?.phase === 'up' && own.outdated === 'no'
      : leads(state.server) && hasData(state.server);
  const change = works && !world.isStopped ? newFollower(turn) : null;
  return change ?? wishToJoin(turn);
}

export function primaryOrder({ state, span }: Turn): Order | null {
  const { server, votes, isConfirmed } = state;
  const { follower, former, epoch, isInSync, cause } = votes.roles;
  if (server.stage === 'fenced' || server.stage === 'yielding') return { tag: 'idle' };
  const mayStart = isConfirmed || follower === null || span('unconfirmed', true) >= timing.HEAR_MS;
  // A restart would reveal commits that the follower lacks, so the roles must change first.
  if (server.stage === 'passive' && (isInSync || !mayStart)) return null;
  return {
    tag: 'lead',
    follower: follower && followerName(follower, epoch),
    ...(former != null && { former: followerName(former, epoch) }),
    waits: isInSync || server.stage === 'joining',
    flushes: server.stage === 'flushing',
    isTakeover: cause === 'failover' || cause === 'forced',
  };
}

/** The link to the follower, unless that is silent. */
export function soundLink({ state, world }: Turn): FollowerLink | null {
  const { seen } = state.server;
  const { follower } = state.votes.roles;
  const extraMs = follower === null ? 0 : world.travelMs(follower.peer);
  return seen.tag === 'leading' && seen.link !== null && seen.link.silentMs < timing.SILENT_MS + extraMs
    ? seen.link
    : null;
}

/** Whether the dyno is outdated and must be replaced without a switch. */
export function restartsInPlace({ state, world, span }: Turn): boolean {
  const { primary, follower } = state.votes.roles;
  const outdated = world.dynoOf(primary)?.outdated ?? 'no';
  if (outdated === 'no') return false;
  if (outdated === 'stack' || follower === null || world.isDraining(follower.peer)) return true;
  const waitMs = world.verdictOf(follower.peer) === 'alive' ? timing.RENEW_MS : timing.HEAR_MS;
  return span('outdated', true) >= waitMs;
}

/** A copy can look complete and still fail to start, for example on a full disk. */
function wishUnopened(turn: Turn, own: SeatDyno | null, confirmed: number): Roles | null {
  const { state, world, span } = turn;
  const fails = state.server.problem !== undefined || (own?.crashes ?? 0) > 0;
  const failedMs = span('unopened', !world.isStopped);
  const follower = readyFollower(turn);
  if (failedMs < timing.HUNG_MS || !fails || follower === null) return null;
  const doubt = hasAllOf(follower, state.server) ? null : doubtAbout(follower, confirmed);
  return failedOver({ ...state.votes.roles, isInSync: true }, doubt, failedMs);
}

function wishToJoin(turn: Turn): Roles | null {
  const { state, world, span } = turn;
  const { server } = state;
  if (!leads(server)) return null;
  const link = server.isAnswering ? soundLink(turn) : null;
  if (server.stage === 'joining' && server.isAnswering && link === null) countFailedJoin(turn);
  const linkedMs = span('linked', link !== null);
  const limit = Math.min(JOIN_LAG_BYTES + linkedMs * JOIN_LAG_BYTES_PER_MS, JOIN_LAG_BYTES_MAX);
  const isClose = link !== null && (server.stage === 'joining' || link.lagBytes <= limit);
  const isFit = readyFollower(turn) !== null && !needsMending(turn) && !sitsOut(turn);
  const joins = isClose && isFit && !world.isStopped && !restartsInPlace(turn);
  enter(turn, joins ? 'joining' : 'leading');
  const isProven =
    server.stage === 'joining' && server.seenUnder === server.order && link?.isCaughtUp === true;
  if (!joins || !isProven) return null;
  const { roles } = state.votes;
  // This gives up the former follower, which may have writes that this copy lost in a restart.
  return inSync(server.isWhole ? roles : sparing(roles, roles.former), chooseWitness(turn));
}

function wishInSync(turn: Turn, own: SeatDyno | null): Roles | null {
  const { state, world, span } = turn;
  const { server, votes } = state;
  const { roles } = votes;
  // A sole voter cannot rule out that the other copy was promoted while this host was off.
  if (roles.witness === null && !state.isConfirmed) return null;
  if (world.isStopped) return outOfSync(roles);
  const follower = readyFollower(turn);
  if (
    server.stage === 'yielding' ||
    (votes.accepted?.next.cause === 'switch' && votes.accepted.next.epoch > roles.epoch)
  ) {
    enter(turn, 'yielding');
    const successor = liveFollower(turn);
    // A follower that has restarted meanwhile may have lost writes.
    if (!isRunning(successor) || successor?.replica?.doubt === 'restarted') return outOfSync(roles);
    if (server.seen.tag === 'idle') return swapped(roles, 'switch');
    return span('yielding', true) >= timing.YIELD_MS ? swapped(roles, 'failover') : null;
  }
  // While this host hears nobody, the network or the power may still be off for both others.
  const isHeard =
    liveFollower(turn) !== null || roles.witness === null || world.verdictOf(roles.witness) === 'alive';
  const waitedMs = span('follower boots', !leads(server), isHeard);
  if (!hasData(server) || !isRunning(own)) {
    // The clients that keep the agent out would fill the follower too.
    if (server.fault === 'too_many_clients' && isRunning(own)) return null;
    const isOver =
      server.seen.tag === 'empty' || (own !== null && own.phase !== 'fetching' && !isRunning(own));
    const waitMs = follower?.replica?.state === 'streaming' ? timing.HUNG_MS : timing.DOWN_MS;
    const downMs = span('down', follower !== null);
    // The follower may now have the only good copy, so it stays in sync.
    if (follower === null || downMs < (isOver ? 0 : waitMs)) return null;
    // Waiting brings no data back to an empty copy.
    const failedMs = server.seen.tag === 'empty' ? Infinity : downMs;
    return failedOver(roles, doubtAbout(follower, confirmedOf(state)), failedMs);
  }
  return leads(server)
    ? wishWhileLeading(turn, own)
    : wishAfterRestart(turn, state.forcedUnder === roles ? Infinity : waitedMs);
}

/** The copy with more data leads. A primary can be behind after its disk lost writes or was restored. */
function wishAfterRestart(turn: Turn, waitedMs: number): Roles | null {
  const { state, span } = turn;
  const { roles } = state.votes;
  const { seen } = state.server;
  const follower = readyFollower(turn);
  // A follower on a full disk cannot lead, but still tells how much it has.
  const live = liveFollower(turn);
  const theirs = isRunning(live) && live?.replica?.epoch === roles.epoch ? live.replica.position : undefined;
  const isCompared = theirs !== undefined && 'position' in seen;
  if (follower !== null && doubtAbout(follower, confirmedOf(state)) !== 'behind') {
    if (isCompared && theirs > seen.position) return swapped(roles, 'failover');
    // Out of sync, the follower could no longer help.
    if (mustEscape(turn)) {
      const left = hasAllOf(follower, state.server) ? null : doubtAbout(follower, confirmedOf(state));
      return failedOver(roles, left, span('down', true));
    }
  }
  if (ownDoubt(state) === 'behind') return null;
  return (isCompared && theirs <= seen.position) || hasWaitedToCompare(turn, waitedMs)
    ? outOfSync(roles)
    : null;
}

/** Only the follower can show that a restarted primary is whole, so its host gets time to boot. */
function hasWaitedToCompare(turn: Turn, waitedMs: number): boolean {
  const { state, world, span } = turn;
  const { follower } = state.votes.roles;
  const verdict = follower === null ? 'removed' : world.verdictOf(follower.peer);
  const isNeedless =
    state.server.isWhole || verdict === 'removed' || liveFollower(turn)?.replica?.state === 'empty';
  const briefMs = verdict === 'alive' ? timing.COMPARE_MS : timing.HEAR_MS;
  return span('comparing', isNeedless) >= briefMs || waitedMs >= timing.BOOT_MS;
}

function wishWhileLeading(turn: Turn, own: SeatDyno | null): Roles | null {
  const { state, span } = turn;
  const { server, votes } = state;
  const { roles } = votes;
  const silentMs = span('silent', soundLink(turn) === null);
  const follower = liveFollower(turn);
  // This comes first, since the fault may also have ended the stream. A flush would fail or hang.
  if (mustEscape(turn) && follower?.replica?.doubt === undefined) {
    if (span('must escape', true) < timing.ESCAPE_MS) return null;
    state.failedAt = turn.world.now;
    enter(turn, 'yielding');
    return null;
  }
  if (mustDrop(turn, silentMs) || (follower !== null && !isRunning(follower))) {
    enter(turn, silentMs >= timing.FENCE_MS ? 'fenced' : 'leading');
    return outOfSync(roles);
  }
  if (silentMs < 0 && wantsSwitch(turn, own)) {
    const isFlushed =
      server.seenUnder === server.order && server.seen.tag === 'leading' && server.seen.isFlushed;
    const isDue = server.stage === 'flushing' && (isFlushed || span('flushing', true) >= timing.FLUSH_MS);
    enter(turn, isDue ? 'yielding' : 'flushing');
    return null;
  }
  enter(turn, 'leading');
  if (restartsInPlace(turn) || needsMending(turn)) return outOfSync(roles);
  const witness = chooseWitness(turn);
  return newFollower(turn) ?? (witness === roles.witness ? null : inSync(roles, witness));
}

function wantsSwitch(turn: Turn, own: SeatDyno | null): boolean {
  const { state, world } = turn;
  const peer = state.votes.roles.follower?.peer;
  if (peer === undefined || readyFollower(turn)?.outdated !== 'no' || own?.outdated === 'stack') return false;
  if (world.isDraining(peer) || !world.wantsFollower) return false;
  if (readyFollower(turn)?.replica?.doubt !== undefined || needsMending(turn)) return false;
  if ((soundLink(turn)?.backlogBytes ?? 0) > SWITCH_BACKLOG_BYTES) return false;
  return state.target === peer || world.isDraining(world.self) || own?.outdated === 'yes';
}

/** Whether clients cannot write here, and could at the follower. */
function mustEscape(turn: Turn): boolean {
  const { state, world } = turn;
  const peer = state.votes.roles.follower?.peer;
  const theirs = readyFollower(turn)?.replica;
  if (peer === undefined || theirs === undefined || theirs.fault !== undefined) return false;
  if (world.diskOf(peer) !== 'sound') return false;
  if (world.diskOf(world.self) === 'bad') return true;
  // A fault that has followed the role here would also follow it back.
  return 'cannotWrite' in state.server.seen && theirs.hasFailed !== true;
}

/** A damaged follower is copied again, which it may do only out of sync. */
function needsMending(turn: Turn): boolean {
  return liveFollower(turn)?.replica?.fault === 'damaged' && turn.state.server.fault !== 'damaged';
}

function hasAllOf({ replica }: SeatDyno, { seen }: Server): boolean {
  return 'position' in seen && (replica?.position ?? -1) >= seen.position;
}

function newFollower(turn: Turn): Roles | null {
  const { roles } = turn.state.votes;
  const peer = chooseFollower(turn);
  if (peer === (roles.follower?.peer ?? null)) return null;
  if (turn.state.server.stage === 'joining') enter(turn, 'leading');
  const { preferred, newCopy, wantsFollower } = turn.world;
  const hasFailed =
    preferred !== null && preferred.peer === roles.follower?.peer && turn.state.avoided.has(preferred.peer);
  return {
    ...(wantsFollower ? withSuccessor(roles, peer, newCopy) : withFollower(withoutFormer(roles), null)),
    ...(hasFailed && { failedWish: preferred.wish }),
  };
}

function liveFollower({ state, world }: Turn): SeatDyno | null {
  const { follower } = state.votes.roles;
  return follower !== null && world.verdictOf(follower.peer) === 'alive' ? world.dynoOf(follower) : null;
}

/** The follower's dyno, if it could be promoted now. */
function readyFollower(turn: Turn): SeatDyno | null {
  const dyno = liveFollower(turn);
  const { epoch, follower } = turn.state.votes.roles;
  if (!isRunning(dyno) || dyno?.replica?.epoch !== epoch) return null;
  if (follower === null || turn.world.diskOf(follower.peer) === 'bad') return null;
  return ['idle', 'following', 'streaming'].includes(dyno.replica.state) ? dyno : null;
}

function enter({ state }: Turn, stage: Server['stage']): void {
  if (state.server.stage !== stage) state.server = { ...state.server, stage };
}
