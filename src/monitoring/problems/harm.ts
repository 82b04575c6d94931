import { causesAmong } from './causes.ts';
import type { Problem } from './problem-types.ts';
import { KINDS } from './problem.ts';

/** Passes `hurts_visitors` on to the causes. A crash thus has it only while no other dyno answers. */
export function markHarm(problems: readonly Problem[]): readonly Problem[] {
  const harmful = new Set(problems.filter((each) => each.hurts_visitors));
  if (harmful.size === 0) return problems;
  const causesOf = causesAmong(problems);
  const hosts = new Map(
    problems.flatMap((host) => (host.effects ?? []).map(({ event, about }) => [`${event} ${about}`, host])),
  );
  // The loop also visits what it adds.
  for (const each of harmful) {
    for (const cause of [...causesOf(each), hosts.get(`${KINDS.get(each.id)?.alarm?.event} ${each.about}`)])
      if (cause !== undefined && cause.severity !== 'info') harmful.add(cause);
  }
  return problems.map((each) => (harmful.has(each) ? { ...each, hurts_visitors: true } : each));
}
