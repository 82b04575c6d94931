import { remembered } from '../../lib/collections/remembered.ts';
import type { Register } from '../register.ts';
import type { View } from '../view.ts';
import {
  CLUSTER_SETTINGS,
  RELEASE_CHECK,
  RESTORED_STANDINGS,
  RULES,
  SETTINGS_AND_RULES,
  type SettingOrRule,
} from './setting-types.ts';

/** By name. */
export type SettingsState = ReadonlyMap<string, Register<boolean>>;
export type SettingsView = Pick<
  View,
  'settings' | 'unmigrated' | 'policyAtFounding' | 'standing' | 'checksReleases'
>;

const NONE: readonly string[] = [];

/** Takes the state, and then the names that the founding op lists. */
export const toSettings = remembered((state: SettingsState) =>
  remembered((founded: readonly string[]): SettingsView => viewOf(state, founded)),
);

function viewOf(state: SettingsState, founded: readonly string[]): SettingsView {
  const isOn = (name: string): boolean => state.get(name)?.[0]?.value ?? founded.includes(name);
  const unmigrated = new Set([
    ...CLUSTER_SETTINGS.filter((name) => !isOn(name) && !state.has(name)),
    ...RULES.filter((name) => !isOn(name)),
  ]);
  const standing = RESTORED_STANDINGS.find(isOn);
  // These two names came just before and after the protection policy. A founding op has no other sign of its age.
  const policyAtFounding = founded.includes('strict-root') ? 'unrecorded' : 'absent';
  return {
    settings: new Set(CLUSTER_SETTINGS.filter(isOn)),
    ...(unmigrated.size > 0 && { unmigrated }),
    ...(!founded.includes('merge-events') && { policyAtFounding }),
    ...(standing !== undefined && { standing }),
    ...(isOn(RELEASE_CHECK) && { checksReleases: true }),
  };
}

/** A peer that has no founding op yet assumes today's. */
export function foundedWith(founding: { readonly body: FoundingBody } | null): readonly string[] {
  return founding === null ? SETTINGS_AND_RULES : (founding.body.safeguards ?? NONE);
}

type FoundingBody = { readonly safeguards?: readonly string[] | undefined };

/** Whether a rule must spare what exists, because its migration has not run yet. */
export function awaitsMigration({ unmigrated }: Pick<View, 'unmigrated'>, name: SettingOrRule): boolean {
  return unmigrated?.has(name) === true;
}
