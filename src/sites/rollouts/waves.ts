/*
 * An edition goes to the first sites. Once it has been live there for the plan's wait, it goes to the others in waves,
 * each twice as large as the one before. Sites take their turns in the order of their ids, so one id describes a wave.
 *
 * Invariant: no other site is ordered to run an edition before all its first sites have run it for that long.
 * A return repeats an edition that has passed, and so takes no waves (`returns.ts`).
 *
 * No wall clock is read. The peer with the duty counts the time that it has watched, and its successor starts from zero.
 * Both sides of a split may act, because each step rests on what the first sites themselves report.
 */
import {
  REASON_LENGTH_MAX,
  type Current,
  type EditionFields,
  type Progress,
  type Rollout,
  type RolloutCommand,
} from '../../ledger/rollouts/rollout-types.ts';
import { hasReached } from '../../ledger/rollouts/rollouts.ts';
import type { SiteId } from '../../ledger/sites/site-types.ts';
import { plainLine } from '../../lib/text/plain-text.ts';

/** What a site reports about an edition. It is `behind` until it starts to switch. */
export type Standing = 'behind' | 'switching' | 'live' | 'failed' | 'changed';

/** One of a plan's sites, and its progress towards the current edition. */
export type SiteSight = {
  readonly id: SiteId;
  readonly isFirst: boolean;
  /** Also true for a held site. */
  readonly isSkipped: boolean;
  /** To hold the site where a rollout halted must not send that release to the others. */
  readonly isOnlyHeld: boolean;
  readonly isConnected: boolean;
  readonly standing: Standing;
  /** It still has the code that failed, which may have changed the app's files. */
  readonly isStuck: boolean;
  readonly reason: string | null;
};

type Watched = { readonly last: SiteSight; readonly liveMs: number; readonly awayMs: number };
export type Watch = ReadonlyMap<SiteId, Watched>;

/** Time without contact does not count as live. It does not reset the count either, or a poor uplink would never pass. */
export function watchSites(before: Watch, sites: readonly SiteSight[], elapsedMs: number): Watch {
  return new Map(
    sites.map((site): [SiteId, Watched] => {
      const { last, liveMs = 0, awayMs = 0 } = before.get(site.id) ?? {};
      const hasStayedLive = last?.standing === 'live' && site.standing === 'live';
      const seenMs = last?.isConnected === true && site.isConnected ? elapsedMs : 0;
      const hasStayedAway = last?.isConnected === false && !site.isConnected;
      return [
        site.id,
        {
          last: site,
          liveMs: hasStayedLive ? liveMs + seenMs : 0,
          awayMs: hasStayedAway ? awayMs + elapsedMs : 0,
        },
      ];
    }),
  );
}

/** Whether to start from the first sites: something new is wanted, or an admin has changed which sites must pass. */
export function mustBegin(
  { current }: Rollout,
  { mark, returnsTo }: Pick<EditionFields, 'mark' | 'returnsTo'>,
  sites: readonly SiteSight[],
): boolean {
  if (returnsTo !== undefined) return true;
  if (firstOf(sites).length === 0) return false;
  if (current?.edition.mark !== mark) return true;
  const { edition, progress } = current;
  if (progress.tag === 'done') return false;
  if (progress.tag === 'rolling') return firstOf(sites).join() !== edition.first.join();
  return !sites.some(({ id, isSkipped, isOnlyHeld }) => id === progress.site && (!isSkipped || isOnlyHeld));
}

/** An edition that some site cannot run is halted from the start, so that no site gets it. */
export function beginning(
  rollout: Rollout,
  { returnsTo, ...made }: Pick<EditionFields, 'label' | 'mark' | 'content' | 'returnsTo'>,
  sites: readonly SiteSight[],
  whyUnfit: (site: SiteId) => string | null,
): RolloutCommand {
  const { subject, current } = rollout;
  const begin = { type: 'rollout.begin', subject, after: current?.op ?? null } as const;
  const fields = { ...made, number: (current?.edition.number ?? 0) + 1, first: firstOf(sites) };
  if (returnsTo !== undefined)
    return { ...begin, edition: { ...fields, held: [], returnsTo }, progress: { tag: 'done' } };
  const stays = new Map([...rollout.held].map(([site, { id }]) => [site, id]));
  if (current !== null && current.progress.tag !== 'done')
    for (const site of keepersOf(rollout, current, sites)) stays.set(site, current.edition.id);
  const held = [...Map.groupBy(stays, ([, edition]) => edition)].map(([edition, pairs]) => ({
    edition,
    sites: pairs.map(([site]) => site),
  }));
  const unfit = sites.find(({ id, isSkipped }) => !isSkipped && whyUnfit(id) !== null);
  return {
    ...begin,
    edition: { ...fields, held },
    progress: unfit ? halt(unfit.id, whyUnfit(unfit.id), []) : { tag: 'rolling', wave: 0, upTo: '' },
  };
}

/** The rollout's next step, or null if it has to wait or has ended. */
export function nextProgress(rollout: Rollout, watch: Watch, waitMs: number): Progress | null {
  const { current } = rollout;
  if (current?.progress.tag !== 'rolling') return null;
  const { wave } = current.progress;
  const { first } = current.edition;
  const sites = [...watch.values()].map(({ last }) => last);
  const counted = [...watch.values()].filter(({ last }) => !last.isSkipped);
  const reached = counted.filter(({ last }) => hasReached(current, last.id));

  for (const { id, standing, reason } of reached.map(({ last }) => last)) {
    if (standing === 'failed') return halt(id, reason, keepersOf(rollout, current, sites));
    if (standing === 'changed' && first.includes(id))
      return halt(id, 'An admin there deployed or rolled back', keepersOf(rollout, current, sites));
  }

  const vouches = (site: Watched | undefined): boolean =>
    site?.last.standing === 'live' &&
    !site.last.isOnlyHeld &&
    site.last.isConnected &&
    (wave > 0 || site.liveMs >= waitMs);
  // A short gap, as when a host restarts, must not let an edition pass unchecked.
  const isAbsent = ({ last, awayMs }: Watched): boolean => !last.isConnected && awayMs >= waitMs;
  if (!first.every((site) => vouches(watch.get(site)))) return null;
  if (!reached.every((site) => isSettled(site.last) || isAbsent(site))) return null;

  const upTo = counted
    .filter((site) => !hasReached(current, site.last.id) && !isAbsent(site))
    .map(({ last }) => last.id)
    .sort()
    .slice(0, first.length * 2 ** (wave + 1))
    .at(-1);
  return upTo === undefined ? { tag: 'done' } : { tag: 'rolling', wave: wave + 1, upTo };
}

export function isSettled({ standing }: SiteSight): boolean {
  return standing === 'live' || standing === 'changed';
}

/**
 * The sites that stay on an unfinished edition: those that have switched to it. A site that has gone back is ordered to
 * run its previous edition again, so that its own config vars still reach it. A site without a previous edition always
 * stays, because it may have started the app since its last report.
 */
function keepersOf(
  { approved, held }: Rollout,
  current: Current,
  sites: readonly SiteSight[],
): readonly SiteId[] {
  return sites
    .filter(({ id }) => hasReached(current, id))
    .filter(
      ({ id, standing, isStuck }) =>
        (standing === 'failed' ? isStuck : standing !== 'behind') || (approved === null && !held.has(id)),
    )
    .map(({ id }) => id);
}

function firstOf(sites: readonly SiteSight[]): readonly SiteId[] {
  return sites.flatMap(({ id, isFirst, isSkipped }) => (isFirst && !isSkipped ? id : [])).sort();
}

function halt(site: SiteId, reason: string | null, kept: readonly SiteId[]): Progress {
  return {
    tag: 'halted',
    site,
    reason: plainLine(reason ?? 'The site gave no reason', REASON_LENGTH_MAX),
    kept,
  };
}
