import { PlatformError } from '../../errors.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import type { Addon } from './addon-types.ts';
import { isGoing } from './attachments.ts';
import { mustAddon } from './must-addon.ts';

/** Whether a destroyed add-on's data is saved, empty or discarded, so that its provider may delete it. */
export function isDumped({ dump }: Addon): boolean {
  return dump !== null && dump.fault === null;
}

/**
 * Records the result of an add-on's final dump. A stored dump is never replaced, because the data may have been deleted
 * since.
 */
export function storeDump(fold: Fold, command: CommandOf<'addon.dump'>): readonly OpDraft[] {
  const { app, registers, addon } = mustAddon(fold, command.app, command.addon);
  const { stored, fault } = command;
  if (!isGoing(addon) || isDumped(addon)) return [];
  // Retries may fail the same way for days, so record a fault only once.
  if (fault !== null && addon.dump?.fault === fault) return [];
  const body = { kind: 'addon.dump', app: app.id, addon: addon.id, stored, fault } as const;
  return [{ parents: headsOf(registers.dump), body }];
}

export function storeReplaced(fold: Fold, command: CommandOf<'addon.replace'>): readonly OpDraft[] {
  const { app, state, addon } = mustAddon(fold, command.app, command.addon);
  const { copy, stored } = command;
  const body = {
    kind: 'addon.dump',
    app: app.id,
    addon: copy,
    stored,
    fault: null,
    replaced: addon.id,
  } as const;
  return [{ parents: headsOf(state.addons.get(copy)?.dump ?? []), body }];
}

export function discardDump(fold: Fold, command: CommandOf<'addon.discard'>): readonly OpDraft[] {
  const { app, registers, addon } = mustAddon(fold, command.app, command.addon);
  if (!isGoing(addon)) {
    throw new PlatformError('conflict', `Cannot discard the data of "${addon.name}": it is ${addon.state}`, {
      hint: `Destroy it first: kith addons:destroy ${addon.name}`,
    });
  }
  const isLost = command.isReplaced !== true;
  if (isLost && isDumped(addon) && addon.dump?.stored === null) return [];
  const body = {
    kind: 'addon.dump',
    app: app.id,
    addon: addon.id,
    stored: null,
    fault: null,
    isLost,
  } as const;
  return [{ parents: headsOf(registers.dump), body }];
}
