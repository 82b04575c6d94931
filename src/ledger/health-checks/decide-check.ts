import { PlatformError } from '../../errors.ts';
import { mustApp } from '../apps/decide-app.ts';
import { mustHaveDynos } from '../apps/decide-placement.ts';
import type { Fold } from '../fold-state.ts';
import { mustType } from '../internal-ports/decide-port.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import type { CheckCommand } from './check-types.ts';
import { settingMark } from './checks-of.ts';

const SETTINGS_MAX = 100;

/** Writes nothing if the setting is unchanged. */
export function setCheck(fold: Fold, { app: id, process, setting }: CheckCommand): readonly OpDraft[] {
  const { state, app } = mustApp(fold, id);
  const type = mustType(process);
  if (settingMark(app.checks.get(type) ?? null) === settingMark(setting)) return [];
  const what = `Cannot set a health check for ${type} of "${app.name}"`;
  mustHaveDynos(type, what);
  if (!app.checks.has(type) && app.checks.size >= SETTINGS_MAX) {
    throw new PlatformError('conflict', `${what}: the app has reached the limit of ${SETTINGS_MAX}`, {
      hint: 'Remove one with `kith checks:reset TYPE -a APP`',
    });
  }
  return [{ parents: headsOf(state.checks.get(type)), body: { kind: 'check.set', app: id, type, setting } }];
}
