import { z } from 'zod';
import { anywhere, type Area } from '../area.ts';
import { count, name as text } from '../body-fields.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { settingWrittenBy } from '../upgrades/step-write.ts';
import { awaitsMigration } from './fold-settings.ts';
import { migrate } from './migration/migrate.ts';
import {
  CLUSTER_SETTINGS,
  RELEASE_CHECK,
  RESTORED_STANDINGS,
  type SettingBody,
  type SettingCommand,
} from './setting-types.ts';

export const settingArea: Area<SettingBody, SettingCommand> = {
  bodies: { 'safeguard.set': z.object({ name: text, isOn: z.boolean(), stepAfter: count.exactOptional() }) },
  folds: {
    'safeguard.set': ({ settings }, op, { name, isOn, ...mark }) => ({
      settings: new Map(settings).set(name, settingWrittenBy(op, mark, settings.get(name), isOn)),
    }),
  },
  commands: {
    'settings.set': { home: anywhere, decide: setSettings },
    'settings.migrate': { home: anywhere, decide: migrate },
    'cluster.standing': { home: anywhere, decide: setStanding },
    'upgrade.check': {
      home: anywhere,
      decide: ({ state }, { isOn }) => setSwitch(state, RELEASE_CHECK, isOn),
    },
  },
};

function setSettings({ view, state }: Fold, { changes }: CommandOf<'settings.set'>): readonly OpDraft[] {
  return CLUSTER_SETTINGS.flatMap((name): OpDraft[] => {
    const isOn = changes[name];
    // A choice before the migration is recorded even if it changes nothing, so that the migration keeps it.
    if (isOn === undefined || (isOn === view.settings.has(name) && !awaitsMigration(view, name))) return [];
    return [{ parents: headsOf(state.settings.get(name)), body: { kind: 'safeguard.set', name, isOn } }];
  });
}

function setStanding({ state }: Fold, { standing }: CommandOf<'cluster.standing'>): readonly OpDraft[] {
  return RESTORED_STANDINGS.flatMap((name) => setSwitch(state, name, name === standing));
}

function setSwitch({ settings }: Fold['state'], name: string, isOn: boolean): readonly OpDraft[] {
  const register = settings.get(name);
  if (isOn === (register?.[0]?.value ?? false)) return [];
  return [{ parents: headsOf(register), body: { kind: 'safeguard.set', name, isOn } }];
}
