import { z } from 'zod';
import { anywhere, type Area } from '../area.ts';
import { name as text } from '../body-fields.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf, writtenBy } from '../register.ts';
import {
  SAFEGUARDS,
  type SafeguardBody,
  type SafeguardCommand,
  RESTORED_STANDINGS,
} from './safeguard-types.ts';

export const safeguardArea: Area<SafeguardBody, SafeguardCommand> = {
  bodies: { 'safeguard.set': z.object({ name: text, isOn: z.boolean() }) },
  folds: {
    'safeguard.set': ({ safeguards }, op, { name, isOn }) => ({
      safeguards: new Map(safeguards).set(name, writtenBy(op, safeguards.get(name), isOn)),
    }),
  },
  commands: {
    'safeguard.set': { home: anywhere, decide: setSafeguards },
    'cluster.standing': { home: anywhere, decide: setStanding },
  },
};

function setSafeguards({ view, state }: Fold, { changes }: CommandOf<'safeguard.set'>): readonly OpDraft[] {
  return SAFEGUARDS.flatMap((name): OpDraft[] => {
    const isOn = changes[name];
    if (isOn === undefined || isOn === view.safeguards.has(name)) return [];
    return [{ parents: headsOf(state.safeguards.get(name)), body: { kind: 'safeguard.set', name, isOn } }];
  });
}

function setStanding({ state }: Fold, { standing }: CommandOf<'cluster.standing'>): readonly OpDraft[] {
  return RESTORED_STANDINGS.flatMap((name): OpDraft[] => {
    const [register, isOn] = [state.safeguards.get(name), name === standing];
    if (isOn === (register?.[0]?.value ?? false)) return [];
    return [{ parents: headsOf(register), body: { kind: 'safeguard.set', name, isOn } }];
  });
}
