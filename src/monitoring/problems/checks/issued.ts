import { namePasses, type Origin } from '../../../api/people/describe-passes.ts';
import { issuedResources } from '../../../api/people/pass.ts';
import type { Source } from '../../../ledger/issued/issued-types.ts';
import { openPasses } from '../../../ledger/issued/passes.ts';
import type { View } from '../../../ledger/view.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';

/** Most of what a former host or user issued is meant to stay, so the reminder ends. */
const REMINDER_MS = 30 * 24 * 3_600_000;

/** Access that has outlived its issuer. */
export function issuedProblems(view: View, now: number): readonly Problem[] {
  const isRecent = (at: number): boolean => now - at < REMINDER_MS;
  const left = (origin: Origin, sources: readonly Source[]): readonly Problem[] => {
    const passes = issuedResources(view, sources, now).filter(({ type }) => type !== 'host-token');
    return passes.length === 0 ? [] : [problem('issuer_removed', { origin, passes: namePasses(passes) })];
  };
  const removed = [...view.members.values()].filter(({ state }) => state === 'removed');
  return [
    ...openPasses(view).flatMap(({ type, id, host }) => {
      const member = view.members.get(host);
      if (type !== 'host-token' || member?.state !== 'removed') return [];
      return problem('removed_host_token', { name: member.name, token: id });
    }),
    ...[...view.invites.values()].flatMap(({ op, usedBy }) => {
      const guest = usedBy !== null && view.issued.endings.has(op) ? view.members.get(usedBy) : undefined;
      if (guest?.state !== 'member' || !isRecent(guest.since.ms)) return [];
      return problem('revoked_invite_used', { host: guest.name });
    }),
    ...[...Map.groupBy(removed, ({ name }) => name)]
      .filter(([, hosts]) => hosts.some(({ since }) => isRecent(since.ms)))
      .flatMap(([name, hosts]) =>
        left(
          { kind: 'peer', name },
          hosts.map(({ peer }) => ({ host: peer })),
        ),
      ),
    ...[...view.formerUsers].flatMap(([user, at]) =>
      isRecent(at) ? left({ kind: 'user', name: user }, [{ user }]) : [],
    ),
  ];
}
