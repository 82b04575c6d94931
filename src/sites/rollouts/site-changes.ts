/*
 * Says which sites a command changes, and when. It compares what the office intended before and after the command, so
 * no command has to know whether it affects sites. The progress of a rollout changes no intent.
 */
import { dequal } from 'dequal';
import type { SiteChange } from '../../api/sites/site-change.ts';
import { remembered } from '../../lib/collections/remembered.ts';
import type { AppId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { Content, Rollout, RolloutPlan } from '../../ledger/rollouts/rollout-types.ts';
import {
  isApp,
  appSites,
  deployCommand,
  editionFor,
  firstSitesOf,
  hasReached,
  isTarget,
  liveRollouts,
  planOf,
  subjectName,
} from '../../ledger/rollouts/rollouts.ts';
import type { SiteId } from '../../ledger/sites/site-types.ts';
import type { View } from '../../ledger/view.ts';
import { exactDuration } from '../../lib/text/duration.ts';
import { stoppedType } from './closing.ts';
import { varsMarkOf } from './orders.ts';
import { skipsWindow, type Labelled } from './returns.ts';
import { reportAbout, sightsOf, type Reports } from './sights.ts';
import { sourceOfApp, wantedAtSites, type Source, type Wanted } from './wanted.ts';
import { mustBegin } from './waves.ts';
import { variantKey } from '../../ledger/releases/variants.ts';

type Intent = { readonly rollout: Rollout; readonly plan: RolloutPlan; readonly mark: string };
export type Intents = ReadonlyMap<AppId, Intent>;

/** `next` is null if the current edition is all that the office wants. */
type Outlook = Intent & {
  readonly view: View;
  readonly links: Reports;
  readonly next: Wanted | null;
  readonly isStarting: boolean;
};

const LOCAL_NOTES = {
  none: '',
  kept: '. It keeps its own code, from a deploy or rollback there',
  replaced: '. That replaces the change that was made there',
} as const;

export const intentsOf = remembered((view: View): Intents => {
  const intents = new Map<AppId, Intent>();
  for (const rollout of liveRollouts(view)) {
    const { subject, plan } = rollout;
    if (!isApp(subject) || plan?.isOn !== true) continue;
    const source = sourceOfApp(view, subject);
    intents.set(subject, { rollout, plan, mark: 'mark' in source ? source.mark : source.why });
  }
  return intents;
});

export function siteChanges(
  before: Intents,
  view: View,
  peers: readonly PeerStatus[],
  links: Reports,
): readonly SiteChange[] {
  const after = intentsOf(view);
  return [...new Set([...before.keys(), ...after.keys()])].flatMap((id) => {
    const [old, now] = [before.get(id), after.get(id)];
    const app = { id, name: subjectName(view, id) };
    const outlook = now && outlookOf(view, peers, links, now);
    const groups = Map.groupBy(appSites(view), ({ id: site }) => {
      const was = old && isTarget(old.plan, site) ? old : undefined;
      if (outlook && isTarget(outlook.plan, site)) return changeAt(outlook, was, site);
      return was ? `stops ${timeAt(links, site, null)}, and keeps its data` : null;
    });
    return [...groups].flatMap(([text, group]) => {
      const sites = group.map(({ name }) => name);
      return text === null ? [] : { app, sites, message: `At ${sites.join(', ')}: ${app.name} ${text}` };
    });
  });
}

function outlookOf(view: View, peers: readonly PeerStatus[], links: Reports, intent: Intent): Outlook {
  const { rollout } = intent;
  const wanted = wantedAtSites(view, peers, rollout.subject);
  const next = ('why' in wanted ? wanted.starting : undefined) ?? wanted;
  const isDue =
    'why' in next ||
    next.mark !== rollout.current?.edition.mark ||
    mustBegin(rollout, next, sightsOf(view, links, rollout));
  return { ...intent, view, links, next: isDue ? next : null, isStarting: next !== wanted };
}

function changeAt(outlook: Outlook, old: Intent | undefined, site: SiteId): string | null {
  const { view, links, rollout } = outlook;
  const isAwaitingWave = rollout.current?.progress.tag === 'rolling' && !hasReached(rollout.current, site);
  const terms = ({ mark, plan: { at, first, skip, waitSeconds, holds, quantities } }: Intent): unknown => [
    mark,
    at,
    first,
    skip,
    waitSeconds,
    quantities,
    // A hold on the site that delays a wave lets the release go on to the others.
    isAwaitingWave ? (holds ?? {}) : holds?.[site],
    first.every((id) => holds?.[id]),
  ];
  if (old === undefined || !dequal(terms(old), terms(outlook))) return forecastWithLocal(outlook, old, site);
  if (varsMarkOf(old.rollout, site) === varsMarkOf(rollout, site)) return null;
  const edition = editionFor(view, rollout, site);
  if (edition === null) return 'gets its config vars with its first release';
  const restarts = `restarts with its new config vars ${timeAt(links, site, windowAt(outlook, site, edition))}`;
  return restarts + LOCAL_NOTES[localFate(outlook, site, edition.content)];
}

function forecastWithLocal(outlook: Outlook, old: Intent | undefined, site: SiteId): string {
  const { next, plan, rollout } = outlook;
  if (next === null || 'why' in next || rollout.pinned.has(site)) return forecast(outlook, site);
  const fate = localFate(outlook, site, next);
  if (fate === 'none') return forecast(outlook, site);
  const isRetry = old !== undefined && old.plan.attempt !== plan.attempt;
  if (fate === 'replaced' || isRetry) return forecast(outlook, site) + LOCAL_NOTES.replaced;
  const halts =
    plan.first.includes(site) && next.returnsTo === undefined
      ? '. So the rollout halts there. Pass --retry to sites:deploy to replace that code, or name another --first site'
      : '';
  return `gets only the vars and settings that ${next.label} changes${LOCAL_NOTES.kept}${halts}`;
}

/** What an order with this content does to a change that was made at the site. */
function localFate(
  { view, links, rollout }: Outlook,
  site: SiteId,
  content: Content | Source,
): keyof typeof LOCAL_NOTES {
  const report = reportAbout(links, rollout.subject, site);
  if (report?.state !== 'changed' || content.tag !== 'app') return 'none';
  const last = editionFor(view, rollout, site)?.content;
  const slug = 'slug' in content ? content.slug : content.shipment.slug;
  const isSame = last?.tag === 'app' && variantKey(last.shipment.slug) === variantKey(slug);
  return report.code === 'own' && isSame ? 'kept' : 'replaced';
}

function forecast(outlook: Outlook, site: SiteId): string {
  const { view, links, rollout, plan, next } = outlook;
  const { current, subject } = rollout;
  const report = reportAbout(links, subject, site);
  const ordered = editionFor(view, rollout, site);
  const command = deployCommand(view, subject);
  const first = firstSitesOf(view, plan);
  const when = (edition: Labelled): string => timeAt(links, site, windowAt(outlook, site, edition));
  const gets = (label: string): string =>
    label === report?.running ? `gets the settings of ${label}` : `gets ${label}`;
  const result = resultAt(outlook, site);
  const meanwhile =
    ordered !== null && result === null && ordered.label !== report?.running
      ? `gets ${ordered.label} ${when(ordered)}. It `
      : '';

  if (ordered !== null && rollout.pinned.has(site)) {
    const { label } = ordered;
    const stays =
      label === report?.running ? `stays on ${label}` : (result ?? `gets ${label} ${when(ordered)}`);
    return `${stays}, and is held until you pass --unhold to sites:deploy`;
  }
  if (next !== null && 'why' in next)
    return `${meanwhile}gets nothing ${meanwhile ? 'newer' : 'new'}, because ${next.why}`;
  const coming = next ?? current?.edition;
  if (coming === undefined) return 'gets nothing yet';
  const { label, returnsTo } = coming;
  if (next === null && report?.edition === current?.edition.id && result !== null) return result;
  const isStopped = report === null || report.state === 'off';
  if (returnsTo !== undefined && (isStopped || report.running === label))
    return `gets ${label} ${when(coming)}`;
  if (returnsTo !== undefined && (next !== null || report?.running != null)) {
    return returnsTo.includes(report?.running ?? '')
      ? `already runs the same as ${label}`
      : `goes back to ${returnsTo[0]} (as ${label}) ${timeAt(links, site, null)}`;
  }
  const content = next ?? current?.edition.content;
  const stopped = content?.tag === 'app' ? stoppedType(plan, content.frozen) : undefined;
  const change = stopped === undefined ? gets(label) : `stops its ${stopped} dynos`;
  if (next === null && current !== null && hasReached(current, site)) return `${change} ${when(coming)}`;

  if (first.length === 0)
    return `${meanwhile}waits for ${label} until you name a first site: \`${command} --first SITE\``;
  if (next === null && current?.progress.tag === 'halted')
    return `${meanwhile}does not get ${label}, whose rollout has halted`;
  if (first.some(({ id }) => id === site))
    return `${change} ${timeAt(links, site, windowAt(outlook, site, coming), outlook.isStarting ? 'once it is live at the office' : null)}`;
  const wait = plan.waitSeconds > 0 ? ` for ${exactDuration(plan.waitSeconds)}` : '';
  const turn = `in waves, after that has been live at ${first.map(({ name }) => name).join(', ')}${wait}`;
  return `${meanwhile}${change} ${timeAt(links, site, windowAt(outlook, site, coming), turn)}`;
}

/** What came of the site's order. Null until the site has tried it, which it does only once. */
function resultAt({ view, links, rollout }: Outlook, site: SiteId): string | null {
  const report = reportAbout(links, rollout.subject, site);
  const ordered = editionFor(view, rollout, site);
  if (ordered === null || report?.edition !== ordered.id) return null;
  if (report.state === 'live' || report.state === 'crashing') return `runs ${ordered.label}`;
  if (report.varsMark !== varsMarkOf(rollout, site)) return null;
  if (report.state === 'changed') return 'keeps the change that was made there';
  return report.state === 'failed' ? `has failed to switch to ${ordered.label}` : null;
}

/** A site where the app serves nobody ignores its window. */
function windowAt({ view, links, rollout }: Outlook, site: SiteId, edition: Labelled): string | null {
  const report = reportAbout(links, rollout.subject, site);
  if (report === null || (report.running === null && !['changed', 'waiting'].includes(report.state)))
    return null;
  return skipsWindow(rollout, site, edition, report) ? null : planOf(view, rollout.subject).at;
}

function timeAt(links: Reports, site: SiteId, window: string | null, turn: string | null = null): string {
  const waits = [
    turn,
    !links.contact(site).isConnected && 'when the site next connects',
    window !== null && `in the site's window (${window})`,
  ];
  return waits.filter(Boolean).join(', ') || 'now';
}
