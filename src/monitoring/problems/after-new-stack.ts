/* A trial of a new stack sees only crashes and `/`. So trouble that begins soon afterwards names the stack, and the way back. */
import { findApp } from '../../api/app.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { choicesOf, moveOf } from '../../ledger/cluster/stack-image.ts';
import { incidentsIn } from '../../ledger/events/incidents-in.ts';
import { newestReleases } from '../../ledger/releases/release-history.ts';
import type { View } from '../../ledger/view.ts';
import { SUSPECTED_MS } from '../../outcomes/limits.ts';
import { liveDynos } from '../../lib/reports/live-dynos.ts';
import type { Problem } from './problem-types.ts';
import type { OwnSight } from './sight.ts';

/** Errors are counted by the minute, and clocks differ. */
const SLACK_MS = 2 * 60_000;
const BEGAN = 'It began soon after the app took a new stack';

/** The problems and incidents that a stack can cause, and the incident that dates each. */
const SYMPTOMS: ReadonlyMap<string, string> = new Map([
  ['app_down', 'app_down'],
  ['app_errors', 'app_errors'],
  ['requests_failing', 'app_errors'],
  ['page_broken', 'app_errors'],
  ['dyno_crashing', 'dyno_crashing'],
  ['dyno_crashed', 'dyno_crashed'],
  ['out_of_memory', 'out_of_memory'],
  ['health_check_failing', 'health_check_failing'],
]);

export function withNewStacks(sight: OwnSight, problems: readonly Problem[]): readonly Problem[] {
  const { view, statuses, now } = sight;
  return problems.map((found) => {
    const app = SYMPTOMS.has(found.id) ? findApp(view, found.involves?.app ?? '') : null;
    if (app?.footings === undefined || !mayBeOwnFault(found, app, statuses)) return found;
    if (!followsNewStack(view, app, openSince(view, app, found) ?? now)) return found;
    return {
      ...found,
      message: `${found.message}. ${BEGAN}`,
      detail: found.detail ? `${found.detail}. ${BEGAN}` : BEGAN,
      hint: `${found.hint}. ${offer(app)}`,
      remedy: found.remedy ?? { type: 'hold_stack', app: app.name },
    };
  });
}

/** What the timeline adds to an incident that began at `from`, for as long as the way back is open. */
export function newStackNote(view: View, app: App | undefined, problem: string, from: number): string {
  return app !== undefined && SYMPTOMS.has(problem) && followsNewStack(view, app, from)
    ? `. ${BEGAN}. ${offer(app)}`
    : '';
}

function offer({ name }: App): string {
  return `To go back to the former stack, run \`kith stack:hold -a ${name}\``;
}

/** A release since the move is the likelier cause. */
function followsNewStack(view: View, app: App, from: number): boolean {
  return choicesOf(view, app)
    .flatMap((choice) => moveOf(choice) ?? [])
    .flatMap(({ at, doneAt = at }) => [at, doneAt])
    .some((at) => at - SLACK_MS <= from && from <= at + SUSPECTED_MS && !hasReleaseBetween(app, at, from));
}

function hasReleaseBetween(app: App, since: number, until: number): boolean {
  for (const { createdAt } of newestReleases(app)) if (createdAt <= until) return createdAt > since;
  return false;
}

/** An app is also down when its host is. */
function mayBeOwnFault({ id }: Problem, app: App, statuses: readonly PeerStatus[]): boolean {
  return id !== 'app_down' || liveDynos(app, statuses).some(({ crashes }) => crashes > 0);
}

/** Undefined until the timeline has the problem. */
function openSince({ timeline }: View, app: App, { id }: Problem): number | undefined {
  return incidentsIn(timeline)
    .values()
    .map((all) => all.at(-1))
    .find((each) => each?.to === null && each.app === app.id && each.problem === SYMPTOMS.get(id))?.from;
}
