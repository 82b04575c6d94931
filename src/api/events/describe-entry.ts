import type { EventResource } from '../monitoring/event.ts';
import { peerRef } from '../peer-names.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import type { OpId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { backupSubjectText, backupTargetText } from '../../ledger/backups/describe-backup.ts';
import type { Entry, Word } from '../../ledger/events/event-types.ts';
import { outcomeOf } from '../../ledger/outcomes/outcome-of.ts';
import { releasesOfOps } from '../../ledger/releases/release-history.ts';
import type { View } from '../../ledger/view.ts';
import { lostSpanText } from '../../ledger/events/lost-writes.ts';
import { storyOf } from '../deploys/story-of.ts';

/** See "What can be lost" in docs/data/failover.md. */
const SERVER_LOSSES = {
  postgresql: 'Its follower was in sync, so it has every synchronous commit',
  redis: 'Up to 4 seconds of writes may be missing',
  unknown: 'Its follower was in sync',
};

export function describeEntry(view: View, entry: Entry): EventResource {
  const { id, type, level = 'info', user, hlc, release, loss } = entry;
  const app = entry.app === undefined ? undefined : view.apps.get(entry.app);
  const message = messageOfEntry(view, entry);
  return {
    id,
    at: isoTime(hlc.ms),
    type,
    level,
    message,
    app: app === undefined ? null : { id: app.id, name: app.name },
    user,
    ...(app !== undefined && release !== undefined && aboutRelease(app, release, message)),
    ...(app !== undefined && release !== undefined && type === 'deploy' && aboutCommit(app, release)),
    ...(loss !== undefined && {
      message: `${message}. It lacks ${lostSpanText(view.timeline, { ...loss, at: hlc.ms })}`,
      data_as_of: isoTime(loss.asOf),
    }),
  };
}

export function messageOfEntry(view: View, entry: Entry): string {
  const app = entry.app === undefined ? undefined : view.apps.get(entry.app);
  return entry.words.map((word) => textOf(view, app, word)).join('');
}

function textOf(view: View, app: App | undefined, word: Word): string {
  if (typeof word === 'string') return word;
  if ('host' in word) return peerRef(view, word.host).name;
  if ('lossOfServer' in word)
    return SERVER_LOSSES[app?.volumes.get(word.lossOfServer)?.replication?.engine ?? 'unknown'];
  if ('addon' in word) return app?.addons.get(word.addon)?.name ?? 'an add-on';
  if ('volume' in word) {
    const name = app?.volumes.get(word.volume)?.name ?? app?.destroyedVolumes.get(word.volume);
    return name === undefined ? 'a volume' : `volume ${name}`;
  }
  const schedule = view.backups.schedules.get(word.schedule);
  if (schedule === undefined) return 'unknown data';
  return `${backupSubjectText(view, schedule.subject)} to ${backupTargetText(view, schedule.target)}`;
}

function aboutCommit(app: App, op: OpId): Partial<EventResource> {
  const subject = releasesOfOps(app, [op])[0]?.slug?.subject;
  return subject === undefined ? {} : { commit_description: subject };
}

/** A release is good only once its dynos have stayed up. */
function aboutRelease(app: App, op: OpId, description: string): Partial<EventResource> {
  const [release] = releasesOfOps(app, [op]);
  if (release === undefined) return {};
  const [outcome, message] = [outcomeOf(app, release), `${release.label}: ${description}`];
  if (outcome?.state === 'failed') {
    const sentences = [`${message} (failed)`, outcome.reason, ...(storyOf(app, release)?.state ?? [])];
    return { level: 'error', message: sentences.join('. ') };
  }
  if (outcome?.state === 'live') return { level: 'good', message: `${message} (went live)` };
  return { message: outcome?.state === 'pending' ? `${message} (starting)` : message };
}
