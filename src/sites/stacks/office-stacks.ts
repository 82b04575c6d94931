/*
 * An office's stacks go to its sites as the subject `stack`, in the waves of the apps (../rollouts/waves.ts).
 * That rollout has no settings and never halts: it waits while a site holds the image back, and goes on by itself.
 */
import { digest } from '../../ledger/codec.ts';
import type { Rollout } from '../../ledger/rollouts/rollout-types.ts';
import { appSites, editionFor, planOf, rolloutOf, sendsStacks } from '../../ledger/rollouts/rollouts.ts';
import type { SiteId } from '../../ledger/sites/site-types.ts';
import type { View } from '../../ledger/view.ts';
import { isKithServer } from '../../lib/databases/servers.ts';
import type { SiteSight, Standing } from '../rollouts/waves.ts';
import { appsBehindStack } from './site-stacks.ts';
import { STACK_PART, type StackOrderPart, type StackReport } from './stack-part.ts';
import type { SiteLinks } from '../../interfaces/site-links.ts';
import type { Stack } from '../../ledger/cluster/cluster-types.ts';

type WantedStacks =
  | { readonly tag: 'unproven'; readonly why: string }
  | {
      readonly tag: 'stack';
      readonly label: string;
      readonly mark: string;
      readonly images: readonly Stack[];
    };

/** The images leave once the office's databases, and the apps that it sends to sites, run on them. */
export function wantedStacks(view: View): WantedStacks {
  const proving = [...view.apps.values()].filter((app) => isKithServer(app) || planOf(view, app.id).isOn);
  const behind = appsBehindStack(view, proving);
  if (behind !== null)
    return {
      tag: 'unproven',
      why: `this cluster ${behind.state === 'held' ? 'holds it back for' : 'has yet to try it with'} ${behind.apps}`,
    };
  const images = [...view.stacks.values()].sort((a, b) => (a.arch < b.arch ? -1 : 1));
  const mark = digest(images.map(({ blob }) => blob).join());
  return { tag: 'stack', label: mark.slice(0, 8), mark, images };
}

export function orderedStacks(view: View, site: SiteId): StackOrderPart {
  if (!sendsStacks(view)) return { keys: [], wanted: null };
  const edition = editionFor(view, rolloutOf(view, 'stack'), site);
  return {
    keys: [...view.stacks.keys()].sort(),
    wanted:
      edition?.content.tag === 'stack' ? { edition: edition.id, images: [...edition.content.images] } : null,
  };
}

/** A site that takes no stacks can neither vouch for an image nor delay it. */
export function stackSights(
  view: View,
  links: Pick<SiteLinks, 'contact' | 'reportOf'>,
  { current }: Rollout,
): readonly SiteSight[] {
  const plan = planOf(view, 'stack');
  const sites = appSites(view).map(({ id }) => ({ id, report: links.reportOf(id, STACK_PART) }));
  const able = sites.flatMap(({ id, report }) =>
    report === null || report.state === 'unused' || plan.skip.includes(id) ? [] : id,
  );
  const chosen = able.filter((id) => plan.first.includes(id));
  const first = chosen.length > 0 ? chosen : able.slice(0, 1);
  return sites.map(({ id, report }) => ({
    id,
    isFirst: first.includes(id),
    isSkipped: !able.includes(id),
    isOnlyHeld: false,
    isConnected: links.contact(id).isConnected,
    standing:
      report !== null && report.edition === current?.edition.id
        ? standingOf(report, first.includes(id))
        : 'behind',
    isStuck: false,
    reason: null,
  }));
}

/** Some restarts wait for the night. A night for each wave would let next week's image overtake the last sites. */
function standingOf({ state }: StackReport, isFirst: boolean): Standing {
  if (state === 'live' || (state === 'waiting' && !isFirst)) return 'live';
  return state === 'held' || state === 'waiting' ? 'switching' : 'behind';
}
