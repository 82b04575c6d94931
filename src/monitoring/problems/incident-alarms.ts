import { findApp, liveApps } from '../../api/app.ts';
import { peerRef } from '../../api/peer-names.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { Account } from '../../ledger/events/event-types.ts';
import { WORD_LENGTH_MAX } from '../../ledger/events/words.ts';
import { plainLine } from '../../lib/text/plain-text.ts';
import { circumstances, floodHint, symptomText } from '../metrics/visits/spell-text.ts';
import { wantsWeb } from '../metrics/serving.ts';
import { bad, separately, unclear, type Alarm, type Trouble } from '../notifications/alarm.ts';
import { seesMajority } from '../notifications/senders.ts';
import { isScaledToZero } from '../../api/servers/server-status.ts';
import { DOWN_MS } from './alarm-rules.ts';
import { serverProblems } from './checks/databases.ts';
import { isShortage } from './causes.ts';
import { KINDS, type ProblemId } from './problem.ts';
import { diskProblems } from './checks/hosts.ts';
import { liveFacts, type OwnSight } from './sight.ts';
import { errorSubject } from './watched-subjects.ts';

export type IncidentAlarm = Alarm & {
  /** Present if it is bad. */
  readonly account?: Account;
  /** When it took its state, if that was before any look could tell. In monotonic ms. */
  readonly since?: number;
};

/** The timeline already has these as outages, deploys, backups or failed runs. */
const LISTED: ReadonlySet<string> = new Set<ProblemId>([
  'peer_not_alive',
  'release_failed',
  'job_failed',
  'backup_failed',
  'backup_check_failed',
  'backup_proof_failed',
]);

/** The alarms as the timeline gets them: each separately, and only if they are bad or unclear. */
export function incidentAlarms(sight: OwnSight, alarms: readonly Alarm[]): readonly IncidentAlarm[] {
  const lasting = alarms.flatMap((alarm): readonly IncidentAlarm[] => {
    const { subject, state, trouble } = alarm;
    if (subject.startsWith('errors/')) return [];
    if (state === 'unclear') return hasEnded(sight, subject) ? [] : [alarm];
    if (trouble === undefined || trouble.severity === 'info' || LISTED.has(trouble.id)) return [];
    if (isShortage(trouble) && trouble.record === undefined) return [unclear(subject)];
    const [own, incidentMs = Infinity] = [separately(alarm), KINDS.get(trouble.id)?.alarm?.incidentMs];
    const sooner = own.state === 'bad' && { holdMs: Math.min(own.holdMs, incidentMs) };
    return [{ ...own, ...sooner, account: accountOf(sight, trouble) }];
  });
  return [
    ...lasting,
    ...stoppedServers(sight),
    ...liveApps(sight.view).flatMap((app) => errorAlarm(sight, app) ?? []),
  ];
}

/** Scaling to zero sends no message, but it is the cause of the errors that follow. */
function stoppedServers(sight: OwnSight): readonly IncidentAlarm[] {
  const { view, statuses, servers } = sight;
  return serverProblems(view, statuses, servers.filter(isScaledToZero))
    .filter(({ id, isMuted }) => id === 'database_down' && isMuted !== true)
    .map(({ what, detail: _detail, ...found }) => ({
      ...bad(`database/${found.about}`, DOWN_MS, { event: 'database.down', title: what, text: '' }),
      account: accountOf(sight, { ...found, what }),
    }));
}

/**
 * A channel hears of no recovery during sleep or maintenance, or until a disk has ample room. That can last for months,
 * so an incident ends with its problem.
 */
function hasEnded({ view, statuses }: OwnSight, subject: string): boolean {
  const [topic, about] = subject.split('/');
  if (topic !== 'disk' && topic !== 'space') return topic === 'app' || topic === 'database';
  const facts = liveFacts(statuses).find(({ peer }) => peer === about);
  // A worse problem hides that a disk is filling up.
  return facts?.disk !== undefined && diskProblems(view, facts).every(({ id }) => id === 'disk_filling');
}

function errorAlarm(sight: OwnSight, app: App): IncidentAlarm | null {
  if (app.maintenance || !wantsWeb(app)) return null;
  const [subject, rate] = [errorSubject(app.id), sight.errorRates.get(app.id)];
  if (rate === undefined) return unclear(subject);
  const { spell } = rate;
  if (spell === undefined) return null;
  if (spell.isOver) return { subject, state: 'gone', since: spell.to };
  const title = [symptomText(spell), ...circumstances(spell)]
    .join('. ')
    .replace(/^./, (first) => first.toUpperCase());
  const [isSlow, hint] = [spell.feels?.tag === 'slow', floodHint(app.name, spell)];
  return {
    ...bad(subject, 0, { event: 'app.errors', title, text: '' }),
    since: spell.from,
    account: {
      problem: isSlow ? 'app_slow' : 'app_errors',
      title,
      ...(hint !== undefined && { hint }),
      ...(spell.page !== undefined && { page: spell.page }),
      ...(spell.client !== undefined && { client: spell.client.address }),
      ...(spell.change !== undefined && { change: spell.change }),
      isError: true,
      app: app.id,
      process: 'web',
      host: null,
      away: null,
    },
  };
}

function accountOf({ self, view, statuses }: OwnSight, trouble: Trouble): Account {
  const { id, severity, what, detail, about, involves, cause, record = {} } = trouble;
  const subject = KINDS.get(id)?.subject;
  const isOfApp = subject === 'app' || subject === 'process';
  const peers = statuses.map(({ peer }) => peer);
  const said = record.title ?? ownWords(what);
  const title = plainLine(detail ? `${said}. ${detail}` : said, WORD_LENGTH_MAX);
  const isInDoubt = cause !== undefined && !seesMajority(statuses);
  return {
    problem: id,
    title: isInDoubt ? `${title}, as far as "${peerRef(view, self).name}" can tell` : title,
    isError: severity === 'error' || id === 'database_down',
    app: isOfApp ? (findApp(view, involves?.app ?? '')?.id ?? null) : null,
    process: record.process ?? (subject === 'process' ? (about?.split('/')[1] ?? null) : null),
    host: peers.find((peer) => peerRef(view, peer).name === involves?.hosts[0]) ?? null,
    away: peers.find((peer) => `host/${peer}` === cause) ?? null,
    ...(record.fault !== undefined && { fault: record.fault }),
    ...(record.reason !== undefined && { reason: plainLine(ownWords(record.reason), WORD_LENGTH_MAX) }),
    ...(record.hint !== undefined && { hint: plainLine(record.hint, 2 * WORD_LENGTH_MAX) }),
  };
}

/** What follows a colon may quote a program, and any part of a URL may be a secret. */
function ownWords(text: string): string {
  return text.replace(/: .*/s, '').replaceAll(/"?\w+:\/\/\S*/g, 'its URL');
}
