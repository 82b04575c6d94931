/*
 * What one host knows about outages. It reads its own outages from the note that its last agent left
 * (`src/monitoring/events/own-absence.ts`), which also works for a lone host and when all hosts lose power. It learns of the
 * others' by watching them (`src/monitoring/events/watch-hosts.ts`). Both reach the ledger through `src/monitoring/events/outbox.ts`.
 */
import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { Absence } from '../../ledger/events/event-types.ts';
import type { Moment } from '../metrics/series-types.ts';
import { addUp } from '../../ledger/events/absences.ts';
import { afterTime, EMPTY_OUTBOX, withAbsence, type Outbox } from './outbox.ts';
import { bootedAt, ownAbsence, type LastBeat } from './own-absence.ts';
import { afterClockJump, resumeWatch, watchHosts, type Away, type HostWatch } from './watch-hosts.ts';

const JUMP_MS_MIN = 10_000;
/** A clock that keeps jumping says nothing about the time of the boot. */
const CORRECTIONS_MAX = 2;
/** A later jump has another cause, such as a virtual machine that was paused. */
const CORRECTION_UPTIME_SECONDS_MAX = 24 * 3_600;

export type SavedOutages = {
  readonly last: LastBeat;
  readonly away: readonly Pick<Away, 'host' | 'since'>[];
  readonly outbox: Outbox;
};

type Agent = { readonly host: PeerId; readonly run: string };

export type OutageState = {
  readonly agent: Agent;
  readonly saved: SavedOutages | null;
  readonly start: Moment;
  readonly now: Moment;
  readonly corrections: number;
  readonly watch: HostWatch;
  readonly outbox: Outbox;
};

export function startOutages(
  agent: Agent,
  saved: SavedOutages | null,
  statuses: readonly PeerStatus[],
  start: Moment,
): OutageState {
  const outbox =
    saved === null ? EMPTY_OUTBOX : withAbsence(saved.outbox, { ...agent, ...ownAbsence(saved.last, start) });
  const { watch } = watchHosts(resumeWatch(saved?.away ?? []), agent.host, statuses, start.wallMs);
  return { agent, saved, start, now: start, corrections: 0, watch, outbox };
}

export function stepOutages(before: OutageState, statuses: readonly PeerStatus[], now: Moment): OutageState {
  const jumpMs = Math.round(bootedAt(now) - bootedAt(before.now));
  const state = Math.abs(jumpMs) < JUMP_MS_MIN ? before : withClockSet(before, jumpMs);
  const { watch, ended } = watchHosts(state.watch, state.agent.host, statuses, now.wallMs);
  const outbox = afterTime(state.outbox, (now.uptimeSeconds - before.now.uptimeSeconds) * 1_000);
  return { ...state, now, watch, outbox: ended.reduce(withAbsence, outbox) };
}

export function toSaved({ now, watch, outbox }: OutageState, isClean: boolean): SavedOutages {
  const away = watch.away.filter(({ backAt }) => backAt === null).map(({ host, since }) => ({ host, since }));
  return { last: { ...now, isClean }, away, outbox };
}

/** Reports this host's absence again, with the right length. The later report of a run replaces the earlier one. */
function withClockSet(state: OutageState, jumpMs: number): OutageState {
  const { agent, saved, outbox, corrections } = state;
  const start = { ...state.start, wallMs: state.start.wallMs + jumpMs };
  const moved = { ...state, start, watch: afterClockJump(state.watch, jumpMs, state.start.wallMs) };
  if (saved === null || saved.last.boot === start.boot || corrections >= CORRECTIONS_MAX) return moved;
  if (state.now.uptimeSeconds > CORRECTION_UPTIME_SECONDS_MAX) return moved;
  const own = { ...agent, ...ownAbsence(saved.last, start) };
  const isSame = ({ cause }: Absence): boolean => cause === own.cause;
  const earlier = saved.outbox.waiting.find(isSame);
  const waiting = [...outbox.waiting.filter((each) => !isSame(each)), earlier ? addUp(earlier, own) : own];
  return { ...moved, corrections: corrections + 1, outbox: { ...outbox, waiting } };
}
