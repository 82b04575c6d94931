import { electorateOf } from '../../dynos/leases/electorate.ts';
import type { Bid, LeaseAsk, LeaseMessage, LeaseVote } from '../../dynos/leases/lease.ts';
import { isReplaced } from '../../dynos/leases/volume-lease.ts';
import { castVote, joinElectorate, releasePromise } from '../../dynos/leases/voter.ts';
import { mountOfMajorityBid } from '../../previous-release.ts';
import { uptimeOf } from '../../step.ts';
import type { Work } from '../work.ts';

export function followElectorate({ state, now }: Work): void {
  const { members } = state.fold.view;
  if (state.electorate.from !== members) state.electorate = electorateOf(members);
  state.voter = joinElectorate(state.voter, state.electorate.id, uptimeOf(now));
}

/** Votes on a request. Only a new token is stored, so renewals cost no write. */
export function answerAsk({ state, effects, now }: Work, ask: LeaseAsk): LeaseVote {
  const mount = mountOfMajorityBid(ask.dyno);
  const { voter, vote } =
    mount !== null && isReplaced(state.fold, mount)
      ? { voter: state.voter, vote: 'taken' as const }
      : castVote(state.voter, ask, uptimeOf(now));
  const { fences } = voter;
  if (fences !== state.voter.fences) effects.push({ tag: 'persist', ops: [], records: { fences } });
  state.voter = voter;
  return { t: 'lease-vote', dyno: ask.dyno, round: ask.round, vote, highest: fences[ask.slot] ?? 0 };
}

/** Frees all voters from their promises. The bid's dyno must not be running. */
export function releaseBid(work: Work, { slot, dyno, token }: Bid): void {
  work.state.voter = releasePromise(work.state.voter, { slot, dyno, token });
  tellVoters(work, { t: 'lease-release', slot, dyno, token });
}

export function tellVoters({ state, effects }: Work, message: LeaseMessage): void {
  for (const to of state.electorate.peers) {
    if (state.connected.has(to)) effects.push({ tag: 'send', to, message });
  }
}
