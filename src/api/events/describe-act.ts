import type { App } from '../../ledger/apps/app-types.ts';
import { isByPerson } from '../../ledger/events/actor.ts';
import {
  DEEDS,
  type Deed,
  type Entry,
  type EventLevel,
  type EventType,
} from '../../ledger/events/event-types.ts';
import { distinctVersions, imageVersion } from '../../ledger/images/image-version.ts';
import { releasesOfOps } from '../../ledger/releases/release-history.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import type { View } from '../../ledger/view.ts';
import type { EventResource, EventRow } from '../monitoring/event.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { describeEntry } from './describe-entry.ts';
import { isOfServer, type Act } from './group-entries.ts';
import { awaitsData } from '../../ledger/apps/trash/awaited-data.ts';

type Step = { readonly entry: Entry; readonly event: EventResource };
type Headline = Pick<EventRow, 'type' | 'level' | 'message' | 'app'>;
type Verb = readonly [type: EventType, plain: string, past: string];

const INSTALL: Verb = ['deploy', 'install', 'Installed'];
const UNDO: Verb = ['update', 'undo a rollback of', 'Undid a rollback of'];
/** The other deeds keep the words of their own event. */
const VERBS: Readonly<Partial<Record<Deed, Verb>>> = {
  revive: ['change', 'restore', 'Restored'],
  update: ['update', 'update', 'Updated'],
  return: ['update', 'roll back', 'Rolled back'],
  rollback: ['deploy', 'roll back', 'Rolled back'],
  compose: ['deploy', 'apply the Compose file of', 'Applied the Compose file of'],
  pull: ['deploy', 'deploy', 'Deployed'],
  purge: ['change', 'delete', 'Deleted'],
  destroy: ['change', 'destroy', 'Destroyed'],
};
const ENDINGS: Readonly<Partial<Record<Deed, string>>> = {
  revive: ' from the trash',
  purge: ' from the trash',
  return: ' with its data',
};
const LISTED_MAX = 3;

export function describeAct(view: View, { entries, user: actor }: Act): EventRow {
  const user = entries.some(({ isAutomatic }) => isAutomatic) ? null : actor;
  const steps = entries.map((entry): Step => {
    const event = describeEntry(view, entry);
    return { entry, event: isByPerson(entry) ? event : { ...event, user: null } };
  });
  const own = steps.filter(({ entry }) => !isOfServer(view, entry));
  const isRoutine = user === null && entries.every(({ deed }) => deed === undefined);
  const headline = headlineOf(view, own.length === 0 || isRoutine ? steps : own);
  const events = steps.map(({ event }) => event);
  const [first] = events;
  if (events.length === 1 && first?.message === headline.message) return first;
  const { type, level, message, app } = headline;
  // Only a release or a failure has more to say than its headline.
  const isTold = events.length === 1 && entries[0].release === undefined && level === 'info';
  const [commit, other] = new Set(events.flatMap((event) => event.commit_description ?? []));
  const about = type === 'deploy' &&
    commit !== undefined &&
    other === undefined && { commit_description: commit };
  return withSteps(
    { id: entries[0].id, at: isoTime(entries[0].hlc.ms), type, level, message, app, user, ...about },
    isTold ? [] : events,
  );
}

/** A row is as bad as its worst step. */
export function withSteps(row: EventResource, steps: readonly EventResource[]): EventRow {
  const has = (level: EventLevel): boolean => [row, ...steps].some((each) => each.level === level);
  return steps.length === 0
    ? row
    : { ...row, level: (['error', 'warning'] as const).find(has) ?? row.level, steps };
}

function headlineOf(view: View, steps: readonly Step[]): Headline {
  const having = (wanted: Deed | undefined): readonly Step[] =>
    steps.filter(({ entry }) => entry.deed === wanted);
  const deed = DEEDS.find((each) => having(each).length > 0);
  const leads = having(deed);
  const lead = leads.at(-1) as Step;
  const apps = appsOf(view, leads);
  const isCreated = ({ id }: App): boolean => having('create').some(({ entry }) => entry.app === id);
  const isInstall = (deed === 'compose' || deed === 'pull') && apps.every(isCreated);
  const { point } = lead.entry;
  const isUndo =
    point !== undefined &&
    view.timeline.update.some((each) => each.deed === 'return' && each.jobs?.[0] === point);
  const verb = isInstall ? INSTALL : isUndo ? UNDO : deed && VERBS[deed];
  if (verb === undefined || apps.length === 0) return quote(lead.entry.jobs === undefined ? leads : [lead]);

  const [type, plain, past] = verb;
  const hasFailed = lead.event.level === 'error';
  const isDone =
    !hasFailed &&
    lead.entry.isOpen !== true &&
    releaseOf(view, lead.entry)?.status !== 'pending' &&
    !(deed === 'revive' && apps.some(awaitsData));
  const destroyed = deed === 'destroy' ? [] : appsOf(view, having('destroy'));
  const message = [
    isDone ? past : `${hasFailed ? 'Failed' : 'Began'} to ${plain}`,
    ` ${nameOf(view, apps)}`,
    steps.some(({ entry }) => entry.isAutomatic) ? ' automatically' : '',
    (deed && ENDINGS[deed]) ?? '',
    versionsOf(view, apps, steps),
    destroyed.length > 0
      ? `. Destroyed ${listed(
          destroyed.map(({ name }) => name),
          ', ',
        )}`
      : '',
  ].join('');
  return { type, level: lead.event.level, message, app: null };
}

/** Says what the steps say. */
function quote(steps: readonly Step[]): Headline {
  const events = steps.map(({ event }) => event);
  const last = events.at(-1) as EventResource;
  const isOneApp = events.every(({ app }) => app?.id === last.app?.id);
  const texts = events.map(({ app, message }) =>
    isOneApp || app === null ? message : `${app.name}: ${message}`,
  );
  const areBackups =
    events.length > 1 && events.every(({ type, level }) => type === 'backup' && level === 'good');
  const message = areBackups ? `${events.length} backups or test restores succeeded` : listed(texts, '; ');
  return { ...last, message, app: isOneApp ? last.app : null };
}

function appsOf(view: View, steps: readonly Step[]): readonly App[] {
  const ids = new Set(steps.flatMap(({ entry }) => entry.apps ?? entry.app ?? []));
  return [...ids].flatMap((id) => view.apps.get(id) ?? []);
}

/** Several apps go by the name of their project, unless they are only a part of it. */
function nameOf(view: View, apps: readonly App[]): string {
  const group = apps.length > 1 ? apps[0]?.group : null;
  const isMember = (app: App): boolean => app.group?.id === group?.id;
  const isWhole =
    group != null &&
    apps.every(isMember) &&
    view.apps.values().every((app) => app.destroyed || !isMember(app) || apps.includes(app));
  return isWhole
    ? group.name
    : listed(
        apps.map(({ name }) => name),
        ', ',
      );
}

/** ` 2.1`, ` from 2.1 to 2.2`, or such a text for each app whose code has changed. */
function versionsOf(view: View, apps: readonly App[], steps: readonly Step[]): string {
  const changes = apps.flatMap((app) => {
    const release = steps
      .values()
      .filter(({ entry }) => entry.app === app.id && entry.type === 'deploy')
      .map(({ entry }) => releaseOf(view, entry))
      .find((each) => each !== undefined);
    const after = release?.slug?.origin;
    if (release === undefined || after === undefined) return [];
    const before = release.parents.map((id) => app.releases.get(id))[0]?.slug?.origin;
    if (before?.digest === after.digest) return [];
    const text =
      before === undefined ? imageVersion(after) : `from ${distinctVersions(before, after).join(' to ')}`;
    return apps.length === 1 ? text : `${app.name} ${text}`;
  });
  return changes.length === 0 ? '' : `${apps.length === 1 ? '' : ':'} ${listed(changes, ', ')}`;
}

function releaseOf({ apps }: View, { app, release }: Entry): Release | undefined {
  const found = app === undefined ? undefined : apps.get(app);
  return found && release && releasesOfOps(found, [release])[0];
}

function listed(texts: readonly string[], separator: string): string {
  const unique = [...new Set(texts)];
  const rest = unique.length > LISTED_MAX ? [`and ${unique.length - LISTED_MAX} more`] : [];
  return [...unique.slice(0, LISTED_MAX), ...rest].join(separator);
}
