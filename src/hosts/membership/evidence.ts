import type { PeerId } from '../../ids.ts';
import { silenceEvidence, spreadEvidence } from './gossip.ts';
import { change, clusterSize, watchedMembers, type Draft, type Member } from './state.ts';
import { bury } from './suspicion.ts';
import { LINKING_MS, RESTART_MS, openPortRestMs, portsBackOffMs } from './timing.ts';
import type { Evidence, MembershipEvent } from './types.ts';

// One observer might be behind a broken firewall, so two must see their connections refused.
const WITNESSES = 2;

/** Handles our check of a lost peer's ports. Only a refusal is evidence: the host is up, but nothing is listening. */
export function onPorts(draft: Draft, event: Extract<MembershipEvent, { tag: 'ports' }>): void {
  const member = draft.members.get(event.peer);
  if (member === undefined || member.connected || draft.now < draft.doubtUntil) return;
  if (event.agent === 'open') {
    if (member.linkingUntil === null && member.lostAt === -Infinity)
      change(draft, member.peer, { linkingUntil: draft.now + LINKING_MS * clusterSize(draft) });
    // An agent accepts one connection per turn of its event loop, so checks delay the dials to a busy one.
    if (member.portsDueAt !== null)
      change(draft, member.peer, {
        portsDueAt: Math.max(member.portsDueAt, draft.now + openPortRestMs(draft.now - member.lostAt)),
      });
    return forget(draft, member);
  }
  if (member.linkingUntil !== null) change(draft, member.peer, { linkingUntil: -Infinity });
  if (event.agent !== 'refused' || event.router === 'timeout') return;
  const found = event.router === 'refused' ? 'gone' : 'agentOnly';
  hearEvidence(draft, { peer: member.peer, by: draft.self, incarnation: member.incarnation, found });
}

/** Keeps one finding per observer. Evidence applies only to the incarnation in which it was found. */
export function hearEvidence(draft: Draft, evidence: Evidence): void {
  const { peer, by, found, incarnation } = evidence;
  const member = draft.members.get(peer);
  if (member === undefined || by === peer || incarnation !== member.incarnation) return;
  if (by !== draft.self && !draft.members.has(by)) return;
  if (member.findings.get(by) === found) return;
  change(draft, peer, { findings: new Map(member.findings).set(by, found) });
  spreadEvidence(draft, evidence);
  judge(draft, peer);
}

/**
 * Marks a peer as gone or restarting if the findings prove it. Does nothing while we can still reach the peer: another
 * observer may notice its failure just before we do.
 */
export function judge(draft: Draft, peer: PeerId): void {
  const member = draft.members.get(peer);
  if (member === undefined || member.reachable) return;
  const founds = [...member.findings.values()];
  if (founds.filter((found) => found === 'gone').length >= witnessesNeeded(draft, member)) {
    bury(draft, peer, { state: 'down', incarnation: member.incarnation, by: draft.self });
    change(draft, peer, { proven: true });
  } else if (member.restartingUntil === null && founds.includes('agentOnly')) {
    change(draft, peer, { restartingUntil: draft.now + RESTART_MS });
  }
}

/** Requests port checks for lost peers, and repeats them until each peer is back or down. */
export function watchPorts(draft: Draft): void {
  for (const member of watchedMembers(draft)) {
    if (!isLost(member)) {
      if (member.portsDueAt !== null) change(draft, member.peer, { portsDueAt: null });
    } else if (draft.now < draft.doubtUntil) {
      // The result would be ignored.
      if ((member.portsDueAt ?? 0) < draft.doubtUntil)
        change(draft, member.peer, { portsDueAt: draft.doubtUntil });
    } else if (member.portsDueAt === null || draft.now >= member.portsDueAt) {
      draft.effects.push({ tag: 'probePorts', peer: member.peer });
      change(draft, member.peer, { portsDueAt: draft.now + portsBackOffMs(draft.now - member.lostAt) });
    }
  }
}

/** Two witnesses, or just this peer if it sees no other member alive. */
function witnessesNeeded(draft: Draft, about: Member): number {
  let others = 0;
  for (const { peer, verdict } of draft.members.values()) {
    if (peer !== about.peer && verdict === 'alive') others += 1;
    if (others >= WITNESSES) break;
  }
  return Math.min(WITNESSES, 1 + others);
}

/** Withdraws our finding because the agent is listening again. It will either connect or be suspected as usual. */
function forget(draft: Draft, member: Member): void {
  if (!member.findings.has(draft.self)) return;
  const findings = new Map(member.findings);
  findings.delete(draft.self);
  change(draft, member.peer, { findings });
  silenceEvidence(draft, member.peer);
}

/** Whether the peer's ports are worth checking: it was once known, is disconnected, and is not yet down or gone. */
function isLost(member: Member): boolean {
  const isOpen = member.verdict === 'unreachable' || member.verdict === 'restarting';
  return isOpen && !member.connected && member.incarnation > 0;
}
