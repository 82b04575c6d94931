import { PROBLEM_LENGTH_MAX, type ReplicaFact } from '../../lib/reports/replica.ts';
import { restartsInPlace, soundLink } from './as-primary.ts';
import { ownDoubt } from './doubt.ts';
import { leads, type Server, type Turn } from './roles-state.ts';
import { slowFollowerOf } from './slow-follower.ts';
import { FAILED_MS, LAG_NEWS_MS } from './timing.ts';

/** The lag is rounded down to this, so that a busy server in sync sends no news. */
const LAG_STEP_BYTES = 64 * 1024;

/** What the other peers and the routers learn about this peer's server. */
export function replicaFact(turn: Turn): ReplicaFact {
  const { server, votes, fact: last, failedAt } = turn.state;
  const { primary, epoch, isInSync } = votes.roles;
  const { seen, problem, fault } = server;
  const isPrimary = primary.peer === turn.world.self;
  const state = stateOf(server);
  const link = leads(server) && seen.tag === 'leading' ? seen.link : null;
  const kept = turn.every('lag', LAG_NEWS_MS, link !== null) ? undefined : last?.lagBytes;
  const mayRestart = isPrimary && restartsInPlace(turn) && !isInSync;
  // While writes stream in, the confirmed position is often newer than the last observation.
  const doubt = state === 'streaming' && server.isWhole ? null : ownDoubt(turn.state);
  const hasFailed = failedAt !== null && turn.world.now - failedAt < FAILED_MS;
  const isSwitching = isPrimary && turn.state.target === turn.state.votes.roles.follower?.peer;
  const slowFollower = isPrimary ? slowFollowerOf(turn) : undefined;
  return {
    role: isPrimary ? 'primary' : 'follower',
    epoch,
    state,
    // A request to cancel is a new connection, and would make a waiting commit report success.
    isOpen: leads(server) && (!isInSync || soundLink(turn) !== null),
    ...('position' in seen && (state === 'idle' || state === 'following') && { position: seen.position }),
    ...(link !== null && { lagBytes: kept ?? Math.max(0, link.lagBytes - (link.lagBytes % LAG_STEP_BYTES)) }),
    ...(doubt !== null && { doubt }),
    ...(hasFailed && { hasFailed }),
    ...(isSwitching && { isSwitching }),
    ...(slowFollower !== undefined && { slowFollower }),
    ...(mayRestart && { mayRestart }),
    ...(problem !== undefined && { problem: problem.slice(0, PROBLEM_LENGTH_MAX) }),
    ...(fault !== undefined && { fault }),
  };
}

function stateOf({ seen, isAnswering }: Server): ReplicaFact['state'] {
  if (!isAnswering) return 'unknown';
  return seen.tag === 'following' && seen.isStreaming ? 'streaming' : seen.tag;
}
