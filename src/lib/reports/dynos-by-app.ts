import type { DynoFact, PeerFacts } from '../../facts.ts';
import type { AppId } from '../../ids.ts';
import { remembered } from '../collections/remembered.ts';
import { isTestDyno } from '../names/test-dyno.ts';

type ByApp = ReadonlyMap<AppId, readonly DynoFact[]>;

const grouped = remembered((dynos: readonly DynoFact[]): ByApp =>
  Map.groupBy(
    dynos.filter((dyno) => !isTestDyno(dyno)),
    ({ app }) => app,
  ),
);

/**
 * A peer's dynos by app, without test dynos, which say nothing about how an app is doing. Each list is grouped once, so
 * that a report on all apps reads every dyno once.
 */
export function dynosByApp({ dynos }: Pick<PeerFacts, 'dynos'>): ByApp {
  return grouped(dynos);
}

/** A test dyno is expected to fail, and nothing waits for it. */
export function withoutTestDynos(facts: PeerFacts): PeerFacts {
  return facts.dynos.some(isTestDyno)
    ? { ...facts, dynos: facts.dynos.filter((dyno) => !isTestDyno(dyno)) }
    : facts;
}
