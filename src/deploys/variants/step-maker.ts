import type { PeerId } from '../../ids.ts';
import type { CommandOf } from '../../ledger/command.ts';
import type { VariantAttempt } from '../../ledger/releases/release-types.ts';
import type { Step } from '../../step.ts';
import { INTERRUPTED, PAUSES_MS, type MissingVariant } from './plan-variants.ts';

/** When this host first saw each of its attempts as due, in mono ms. */
export type DueSince = ReadonlyMap<string, number>;

/** The host writes `record`. Unless that holds a failure, it then makes the variant. */
export type MakerEffect = { readonly missing: MissingVariant; readonly record: CommandOf<'variant.attempt'> };

/** Chooses at most one attempt for a host that is working on none of `all`. */
export function stepMaker(
  before: DueSince,
  all: readonly MissingVariant[],
  self: PeerId,
  now: number,
): Step<DueSince, MakerEffect> {
  const since = new Map<string, number>();
  const effects: MakerEffect[] = [];
  // The oldest comes first, so that a promoted release finds the variant of its source.
  for (const missing of all.toSorted((a, b) => a.release.createdAt - b.release.createdAt)) {
    const { app, release, arch, state } = missing;
    if (!('peer' in state) || state.peer !== self) continue;
    const key = `${release.id} ${state.number}`;
    const seenAt = before.get(key) ?? now;
    since.set(key, seenAt);
    if (state.tag === 'due' && now < seenAt + (PAUSES_MS[state.number - 1] ?? 0)) continue;
    const failure = state.tag === 'running' ? { reason: INTERRUPTED, isFinal: false } : null;
    const attempt: VariantAttempt = { release: release.op, arch, peer: self, number: state.number, failure };
    effects.push({ missing, record: { type: 'variant.attempt', app: app.id, attempt } });
  }
  return { state: since, effects: effects.slice(0, 1) };
}
