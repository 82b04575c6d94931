import type { PeerFacts } from '../../facts.ts';
import type { WantedSlot } from '../placement/types.ts';
import type { Watch } from './watch.ts';

/** The others may never come back, and a restart may be what this dyno needs. */
const WAIT_MS_MAX = 5 * 60_000;
const STAGGER_MS = 60_000;

/**
 * Whether a running dyno whose check times out may restart now. Under load, all dynos of a type time out together, and a
 * slow dyno is better than none. So only half of them restart at a time, rounded up, and the lowest numbers go first.
 * @param hosts the facts of all hosts that may be serving, including this one
 */
export function mayRestart(
  slot: WantedSlot,
  { failures, failingSince }: Watch,
  hosts: readonly Pick<PeerFacts, 'dynos' | 'checkProblems'>[],
  now: number,
): boolean {
  const others = new Set<number>();
  const staying = new Set<number>();
  for (const { dynos, checkProblems } of hosts)
    for (const { dyno, app, type, index, phase } of dynos) {
      if (app !== slot.app || type !== slot.type || index === slot.index) continue;
      others.add(index);
      if (phase === 'up' && (index > slot.index || checkProblems?.[dyno] === undefined)) staying.add(index);
    }
  if (others.size === 0) return true;
  // Other hosts must hear of the first failure, or each would count on the other's dyno.
  if (failures < 2) return false;
  if (staying.size >= others.size / 2) return true;
  const rank = [...others].filter((index) => index < slot.index).length;
  return now - failingSince >= WAIT_MS_MAX + rank * STAGGER_MS;
}
