/* Chooses between the web dynos of an unproven release and those of its fallback. */
import { knownSlots } from '../dynos/placement/wanted.ts';
import type { DynoFact } from '../facts.ts';
import type { App } from '../ledger/apps/app-types.ts';
import { currentRelease } from '../ledger/releases/current-release.ts';
import { readyFallback } from '../ledger/outcomes/fallback.ts';
import { asksNewDynos } from '../ledger/outcomes/must-answer.ts';
import { isCanaryIndex } from '../ledger/traffic/canary-dynos.ts';
import type { View } from '../ledger/view.ts';
import type { Release } from '../ledger/releases/release-types.ts';
import { holdOf, standingOf } from '../ledger/outcomes/standing.ts';

export type WebDyno = Pick<DynoFact, 'index' | 'release' | 'phase' | 'crashes' | 'answer'>;

/**
 * Leaves out the web dynos that are up but get no visitors. In each slot, the newest sound dyno serves. The others serve
 * only if the app has no sound dyno, and none is about to start or to answer.
 */
export function withoutStandbys<Dyno extends WebDyno>(
  view: View,
  app: App,
  web: readonly Dyno[],
): readonly Dyno[] {
  const proven = provenRelease(app)?.id;
  if (web.every(({ release }) => release === proven)) return web;
  const numberOf = ({ release }: Dyno): number => app.releases.get(release)?.number ?? 0;
  const isJudged = ({ phase, index }: Dyno): boolean => phase === 'up' && !isCanaryIndex(index);
  const sound = web.filter((dyno) => isJudged(dyno) && isSound(view, app, dyno));
  const isComing = ({ release, phase, crashes, answer, index }: Dyno): boolean => {
    if (crashes > 0 || isCanaryIndex(index)) return false;
    if (release === proven) return phase === 'fetching' || phase === 'starting';
    return release === app.current && phase === 'up' && answer === undefined;
  };
  if (sound.length === 0 && !web.some(isComing)) return web;
  const isNewest = (dyno: Dyno): boolean =>
    sound.every((other) => other.index !== dyno.index || numberOf(other) <= numberOf(dyno));
  return web.filter((dyno) => !isJudged(dyno) || (sound.includes(dyno) && isNewest(dyno)));
}

/**
 * Whether nothing speaks against a web dyno. One of an unproven release may have to answer first. A crash
 * does not keep visitors away, because they may have caused it, and a dyno without them would pass.
 */
export function isSound(view: View, app: App, { release, answer }: WebDyno): boolean {
  const own = app.releases.get(release);
  // Its host may know of a release before this one does.
  if (own === undefined) return answer === 'good';
  if (own.number <= (provenRelease(app)?.number ?? Infinity)) return true;
  // A worker's failure says nothing against the web dynos, which serve until they are replaced.
  if (standingOf(own) === 'held') return holdOf(own)?.type !== 'web' && answer !== 'bad';
  return answer === undefined ? !isAsked(view, app) : answer === 'good';
}

function provenRelease(app: App): Release | undefined {
  return readyFallback(app) ?? currentRelease(app);
}

function isAsked(view: View, app: App): boolean {
  return asksNewDynos(view, app) && knownSlots(view, app).some(({ fallback }) => fallback !== undefined);
}
