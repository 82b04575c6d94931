import type { PeerId } from '../../ids.ts';
import type { Register } from '../register.ts';
import type { Upgrade, UpgradeReport, UpgradeTarget } from './upgrade-types.ts';

export type UpgradeState = {
  readonly key: Register<string | null>;
  readonly target: Register<UpgradeTarget | null>;
  readonly reports: ReadonlyMap<PeerId, Register<UpgradeReport>>;
};

/** The current upgrade, without reports about earlier attempts. */
export function toUpgrade(state: UpgradeState): Upgrade | null {
  const target = state.target[0]?.value ?? null;
  if (target === null) return null;
  const reports = [...state.reports].flatMap(([peer, [latest]]) =>
    latest?.value.upgrade === target.id ? [[peer, latest.value] as const] : [],
  );
  return { ...target, reports: new Map(reports) };
}
