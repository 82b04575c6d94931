/*
 * Up to format 23, a cluster could lack a rule or a setting. One command turns these on, and adapts what the rules would
 * harm. Its ops are stored together, and each rule's op descends from its adaptations, so no host sees a rule without
 * them. Hosts that run it at once write the same values.
 */
import type { CommandOf } from '../../command.ts';
import { draftRef } from '../../draft-ref.ts';
import type { Fold } from '../../fold-state.ts';
import type { OpDraft } from '../../op.ts';
import { headsOf } from '../../register.ts';
import { isDeclined } from '../../upgrades/fold-steps.ts';
import { markStep } from '../../upgrades/step-write.ts';
import { CLUSTER_SETTINGS, type SettingOrRule } from '../setting-types.ts';
import { keepGoingBack, nameHolders, savePoints, shortenLogs, spareSidecars } from './adaptations.ts';
import { delegateHeldNames } from './delegate-held-names.ts';

type Migration = CommandOf<'settings.migrate'>;

export function migrate(fold: Fold, command: Migration): readonly OpDraft[] {
  const drafts: OpDraft[] = [];
  for (const name of fold.view.unmigrated ?? []) {
    const register = fold.state.settings.get(name);
    const isRefused = register !== undefined || isDeclined(fold.state.steps.choices.get(name));
    const isSetting = CLUSTER_SETTINGS.some((each) => each === name);
    const isOn = !isSetting || (!isRefused && (name !== 'local-names' || command.isAtHome));
    const parents = [...headsOf(register)];
    for (const draft of adaptations(fold, command, name, isRefused)) {
      // A chain keeps the list of parents short.
      const before = parents.length > headsOf(register).length ? parents.splice(-1) : [];
      parents.push(draftRef(drafts.length));
      drafts.push({ ...draft, parents: [...draft.parents, ...before] });
    }
    drafts.push({ parents, body: { kind: 'safeguard.set', name, isOn, ...markStep(true, register) } });
  }
  return drafts;
}

/** @param isRefused an admin has turned the rule off, or declined its step */
function adaptations(
  fold: Fold,
  { hostDomain, inReserve }: Migration,
  name: SettingOrRule,
  isRefused: boolean,
): readonly OpDraft[] {
  if (name === 'reserve-names') return delegateHeldNames(fold, hostDomain);
  if (name === 'wait-for-tunnels') return spareSidecars(fold);
  if (name === 'keep-reserve') return nameHolders(fold, inReserve);
  if (name === 'save-before-updates') return savePoints(fold);
  if (name === 'week-of-logs' && isRefused) return shortenLogs(fold);
  return name === 'strict-deploys' && isRefused ? keepGoingBack(fold) : [];
}
