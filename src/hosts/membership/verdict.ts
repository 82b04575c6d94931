import type { Verdict } from '../../facts.ts';
import { graceUntil } from './router-watch.ts';
import { change, watchedMembers, type Draft, type Member } from './state.ts';

/** Announces every verdict that this step has changed. */
export function announceVerdicts(draft: Draft): void {
  for (const member of watchedMembers(draft)) {
    const verdict = judgement(draft, member);
    if (verdict === member.verdict) continue;
    change(draft, member.peer, { verdict, verdictAt: draft.now });
    draft.effects.push({ tag: 'verdict', peer: member.peer, verdict });
  }
}

function judgement(draft: Draft, member: Member): Verdict {
  if (member.status === 'left' || (member.status === 'down' && member.proven)) return 'gone';
  if (draft.now < graceUntil(draft, member)) return 'restarting';
  if (member.status === 'down') return 'down';
  return member.reachable ? 'alive' : 'unreachable';
}
