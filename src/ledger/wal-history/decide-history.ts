import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';

export function setHistory({ state }: Fold, { app, wish }: CommandOf<'history.set'>): readonly OpDraft[] {
  return [
    { parents: headsOf(state.histories.get(app)?.wish), body: { kind: 'history.set', server: app, wish } },
  ];
}

export function reportHistory(
  { state }: Fold,
  { app, report }: CommandOf<'history.report'>,
): readonly OpDraft[] {
  return [
    {
      parents: headsOf(state.histories.get(app)?.report),
      body: { kind: 'history.report', server: app, report },
    },
  ];
}
