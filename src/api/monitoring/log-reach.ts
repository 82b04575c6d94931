import type { PeerId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { View } from '../../ledger/view.ts';
import { exactDuration } from '../../lib/text/duration.ts';
import type { TimeRange } from '../../lib/text/time-range.ts';
import { formatTime } from '../../lib/text/zoned-time.ts';
import { formatLogTime } from '../../lib/text/log-time.ts';
import type { LogFindings } from '../../monitoring/logs/query-types.ts';
import { logRetentionHours } from '../../ledger/log-retention/retention.ts';
import { peerRef } from '../peer-names.ts';
import { listNames } from '../survival/describe-loss.ts';
import type { LogSearchResource } from './log-search.ts';

type Search = TimeRange & {
  readonly view: View;
  readonly app: Pick<App, 'createdAt'>;
  readonly found: Pick<LogFindings, 'seen' | 'missing'>;
  readonly zone: string;
  readonly now: number;
};
type Missing = LogSearchResource['missing'][number];

const WHY_MISSING: Readonly<Record<Missing['reason'], string>> = {
  silent: 'no answer in time. Search again',
  away: 'down or out of reach. See `kith peers`',
  removed: 'removed from the cluster',
};

/** What a search of the log saw, and what it lacks. */
export function logReach(search: Search): Pick<LogSearchResource, 'seen' | 'missing' | 'notes' | 'warnings'> {
  const { view, found } = search;
  const missing = missingHosts(search);
  const holed = found.seen.filter(({ leftOut = 0 }) => leftOut > 0);
  return {
    seen: found.seen.map(({ peer, sinceUs, cutBy = null }) => ({
      host: peerRef(view, peer),
      since: sinceUs === null ? null : formatLogTime(sinceUs),
      cut_by: cutBy,
    })),
    missing,
    notes: [describeRange(search), describeStart(search), ...describeCuts(search)],
    warnings: [
      ...[...Map.groupBy(missing, ({ reason }) => reason)].map(
        ([reason, hosts]) =>
          `Any lines from ${listNames(hosts.map(({ host }) => host.name))} are missing: ${WHY_MISSING[reason]}`,
      ),
      ...(holed.length === 0
        ? []
        : [`Some lines from ${namesOf(view, holed)} were lost to a flood, a full disk or a damaged file`]),
    ],
  };
}

function missingHosts({ view, app, found, sinceUs = 0, now }: Search): readonly Missing[] {
  const answered = new Set(found.seen.map(({ peer }) => peer));
  const keptFrom = now - logRetentionHours(view) * 3_600_000;
  const from = Math.max(sinceUs / 1_000, app.createdAt, keptFrom);
  return [...view.members.values()]
    .filter(({ peer, state, since }) => !answered.has(peer) && (state === 'member' || since.ms >= from))
    .map(({ peer, state }) => ({
      host: peerRef(view, peer),
      reason: state === 'removed' ? 'removed' : found.missing.includes(peer) ? 'silent' : 'away',
    }));
}

function describeRange({ view, found, sinceUs, untilUs, zone, now }: Search): string {
  const from = sinceUs === undefined ? 'up' : `from ${formatTime(sinceUs / 1_000, zone)}`;
  const to = formatTime(untilUs === undefined ? now : untilUs / 1_000, zone);
  return `Searched ${namesOf(view, found.seen) || 'no host'} ${from} to ${to} (${zone})`;
}

function describeStart({ view, found, zone }: Search): string {
  const firstUs = Math.min(...found.seen.flatMap(({ sinceUs }) => sinceUs ?? []));
  const atLeast = found.seen.some(({ cutTypes }) => cutTypes !== undefined) ? ' at least' : '';
  const start =
    firstUs === Infinity
      ? 'No such lines are stored there'
      : `The log reaches back${atLeast} to ${formatTime(firstUs / 1_000, zone)}`;
  return `${start}. Hosts keep lines for ${exactDuration(logRetentionHours(view) * 3_600)}`;
}

/** The hosts that have dropped lines of the range before their time. */
function describeCuts({ view, found, sinceUs: askedUs = 0, zone }: Search): readonly string[] {
  const cut = found.seen.filter(
    ({ cutBy, sinceUs }) => cutBy !== undefined && cutBy !== 'age' && (sinceUs ?? Infinity) > askedUs,
  );
  return [...Map.groupBy(cut, ({ cutBy }) => cutBy)].map(([, hosts]) => {
    const wholeUs = Math.max(...hosts.map(({ sinceUs }) => sinceUs ?? 0));
    const before = wholeUs === 0 ? '' : ` before ${formatTime(wholeUs / 1_000, zone)}`;
    const names = namesOf(view, hosts);
    const types = new Set(hosts.flatMap(({ cutTypes = [] }) => cutTypes));
    const which = hosts.every(({ cutTypes = [] }) => cutTypes.length > 0)
      ? ` of ${listNames([...types])}`
      : '';
    return `Lines${which}${before} were dropped on ${names} to save space`;
  });
}

function namesOf(view: View, hosts: readonly { readonly peer: PeerId }[]): string {
  return listNames(hosts.map(({ peer }) => peerRef(view, peer).name));
}
