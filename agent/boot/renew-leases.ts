import type { PeerId } from '../../src/ids.ts';
import type { Mesh } from '../../src/interfaces/mesh.ts';
import type { Store } from '../../src/interfaces/store.ts';
import { electorateId } from '../../src/dynos/leases/electorate.ts';
import type { LeaseAsk, LeaseVote } from '../../src/dynos/leases/lease.ts';
import {
  castVote,
  createVoter,
  releasePromise,
  type Fences,
  type Voter,
} from '../../src/dynos/leases/voter.ts';
import { parsePeerMessage } from '../../src/peer/parsing/parse-message.ts';
import { uptimeOf } from '../../src/step.ts';
import { now } from '../peer/clock.ts';
import { decodeMessage, encodeMessage } from '../peer/wire.ts';

/**
 * Votes for renewals of leases, and abstains from new ones. A joining peer counts towards the majority from its
 * admission, so a single host's singletons would otherwise stop until the second host has copied the ledger.
 * Returns a function that casts the same voter's vote on this peer's own requests.
 */
export async function renewLeases(
  mesh: Pick<Mesh, 'self' | 'onFrame' | 'send'>,
  store: Pick<Store, 'getRecord' | 'putRecord'>,
  others: readonly PeerId[],
): Promise<(ask: LeaseAsk) => Promise<LeaseVote>> {
  let saved = ((await store.getRecord('fences')) ?? {}) as Fences;
  let voter: Voter = { ...createVoter(saved), electorate: electorateId([mesh.self, ...others]) };
  const voteOn = async (ask: LeaseAsk): Promise<LeaseVote> => {
    const cast = castVote(voter, ask, uptimeOf(now()));
    voter = cast.voter;
    const { fences } = voter;
    if (fences !== saved) await store.putRecord('fences', fences);
    saved = fences;
    const { slot, dyno, round } = ask;
    return { t: 'lease-vote', dyno, round, vote: cast.vote, highest: fences[slot] ?? 0 };
  };
  const answer = async (from: PeerId, frame: Uint8Array): Promise<void> => {
    const parsed = parsePeerMessage(decodeMessage(frame));
    const message = parsed.tag === 'message' && others.includes(from) ? parsed.message : null;
    if (message?.t === 'lease-release') voter = releasePromise(voter, message);
    if (message?.t === 'lease-ask') mesh.send(from, encodeMessage(await voteOn(message)));
  };
  // A vote that cannot be stored is not sent. The copy reports the store's failure.
  mesh.onFrame((from, frame) => void answer(from, frame).catch(() => undefined));
  return voteOn;
}
