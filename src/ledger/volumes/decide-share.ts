import { PlatformError } from '../../errors.ts';
import type { ProcessType } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import { mustApp } from '../apps/decide-app.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { mustVolume } from './decide-volume.ts';
import { mustSuitType, SHARES_MAX } from './mount-rules.ts';
import { shareKey } from './shares.ts';
import { mustUseOnlyCopies } from '../apps/isolation.ts';

export function shareVolume(fold: Fold, command: CommandOf<'volume.share'>): readonly OpDraft[] {
  const { path, from } = command;
  const type = command.process as ProcessType;
  const { state, app } = mustApp(fold, command.app);
  const key = shareKey({ type, path });
  const before = app.shares.get(key);
  if (before?.volume === from?.volume && before?.isReadOnly === from?.isReadOnly) return [];
  if (from !== null) {
    const { volume } = mustVolume(fold, from.owner, from.volume);
    mustUseOnlyCopies(fold.view, app, from.owner, 'a volume');
    if (before?.volume !== volume.id) mustHaveRoom(app, type, path);
    mustSuitType(fold.view, app, volume, { type, path, isShare: true });
  }
  const body = { kind: 'volume.share', app: app.id, type, path, from } as const;
  return [{ parents: headsOf(state.shares.get(key)), body }];
}

function mustHaveRoom({ name, shares }: App, type: string, path: string): void {
  const key = shareKey({ type, path });
  if (shares.has(key)) {
    throw new PlatformError('conflict', `"${name}" already has another shared volume at "${key}"`, {
      hint: `Remove it first: \`kith volumes:unshare ${key} -a ${name}\``,
    });
  }
  if (shares.size < SHARES_MAX) return;
  throw new PlatformError('conflict', `"${name}" has reached the limit of ${SHARES_MAX} shared volumes`, {
    hint: 'Remove one with `kith volumes:unshare PLACE -a APP`',
  });
}
