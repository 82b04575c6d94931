import { z } from 'zod';
import { anywhere, type Area } from '../area.ts';
import { count, name as text } from '../body-fields.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import {
  RELEASE_CHECK,
  SAFEGUARDS,
  type SafeguardBody,
  type SafeguardCommand,
  RESTORED_STANDINGS,
} from './setting-types.ts';
import { markStep, settingWrittenBy } from '../upgrades/step-write.ts';

export const safeguardArea: Area<SafeguardBody, SafeguardCommand> = {
  bodies: { 'safeguard.set': z.object({ name: text, isOn: z.boolean(), stepAfter: count.exactOptional() }) },
  folds: {
    'safeguard.set': ({ safeguards }, op, { name, isOn, ...mark }) => ({
      safeguards: new Map(safeguards).set(name, settingWrittenBy(op, mark, safeguards.get(name), isOn)),
    }),
  },
  commands: {
    'safeguard.set': { home: anywhere, decide: setSafeguards },
    'cluster.standing': { home: anywhere, decide: setStanding },
    'upgrade.check': {
      home: anywhere,
      decide: ({ state }, { isOn }) => setSwitch(state, RELEASE_CHECK, isOn),
    },
  },
};

function setSafeguards(
  { view, state }: Fold,
  { changes, isStep }: CommandOf<'safeguard.set'>,
): readonly OpDraft[] {
  return SAFEGUARDS.flatMap((name): OpDraft[] => {
    const isOn = changes[name];
    // The first choice is recorded even if it changes nothing, because it ends the safeguard's upgrade step.
    const isOpen = view.laterSafeguards?.get(name) === 'open';
    if (isOn === undefined || (!isOpen && (isStep === true || isOn === view.safeguards.has(name)))) return [];
    const register = state.safeguards.get(name);
    return [
      {
        parents: headsOf(register),
        body: { kind: 'safeguard.set', name, isOn, ...markStep(isStep, register) },
      },
    ];
  });
}

function setStanding({ state }: Fold, { standing }: CommandOf<'cluster.standing'>): readonly OpDraft[] {
  return RESTORED_STANDINGS.flatMap((name) => setSwitch(state, name, name === standing));
}

function setSwitch({ safeguards }: Fold['state'], name: string, isOn: boolean): readonly OpDraft[] {
  const register = safeguards.get(name);
  if (isOn === (register?.[0]?.value ?? false)) return [];
  return [{ parents: headsOf(register), body: { kind: 'safeguard.set', name, isOn } }];
}
