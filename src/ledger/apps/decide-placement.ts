import { dequal } from 'dequal';
import { PlatformError } from '../../errors.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { RELEASE_TYPE } from '../releases/release-status.ts';
import { mustMember } from '../volumes/decide-volume.ts';
import { mustApp } from './decide-app.ts';
import { mountedBy } from '../volumes/shares.ts';
import { writerOf } from '../volumes/holders.ts';
import { choicesOf, wayBack } from '../cluster/stack-image.ts';
import type { Footing } from './footing.ts';

export function setSingleton(
  fold: Fold,
  { app: id, process: type, on }: CommandOf<'formation.singleton'>,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, id);
  if (app.singletons.get(type) === on) return [];
  const what = `Cannot make ${type} of "${app.name}" a singleton`;
  mustHaveDynos(type, what);
  const quantity = app.formation.get(type)?.quantity ?? 0;
  if (on && quantity > 1) {
    throw new PlatformError('invalid_params', `${what}: it has ${quantity} dynos`, {
      hint: `Run \`kith ps:scale ${type}=1 -a APP\` first`,
    });
  }
  return [
    {
      parents: headsOf(state.singletons.get(type)),
      body: { kind: 'formation.singleton', app: id, type, on },
    },
  ];
}

export function setPin(
  fold: Fold,
  { app: id, process: type, pin }: CommandOf<'formation.pin'>,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, id);
  if (pin === null && !app.pins.has(type)) return [];
  if (pin !== null) {
    const what = `Cannot pin ${type} of "${app.name}"`;
    mustHaveDynos(type, what);
    mustMember(fold, pin.peer, what);
    const away = mountedBy(fold.view, app, type)
      .flatMap(({ volume }) => volume ?? [])
      .find((volume) => writerOf(volume) !== pin.peer);
    if (away !== undefined) {
      throw new PlatformError('conflict', `${what}: its volume "${away.name}" is on another host`, {
        hint: 'Move the volume first: see `kith help volumes:move`',
      });
    }
  }
  return [{ parents: headsOf(state.pins.get(type)), body: { kind: 'formation.pin', app: id, type, pin } }];
}

export function mustHaveDynos(type: string, what: string): void {
  if (type === RELEASE_TYPE)
    throw new PlatformError('invalid_params', `${what}: it runs once, before each release`);
}

export function holdStack(fold: Fold, { app: id, isOn }: CommandOf<'stack.hold'>): readonly OpDraft[] {
  const { app } = mustApp(fold, id);
  const set = (key: string, from: Footing, footing: Footing): readonly OpDraft[] =>
    setFooting(fold, { type: 'stack.footing', app: id, key, from, footing });
  if (!isOn)
    return [...(app.footings ?? [])].flatMap(([key, from]) =>
      from.held === undefined ? [] : set(key, from, { ...(from.proven && { proven: from.proven }) }),
    );
  return choicesOf(fold.view, app).flatMap((choice) => {
    const { key, current, hold, footing } = choice;
    const proven = wayBack(choice);
    if (proven === undefined || hold?.isAsked === true) return [];
    const held = { image: current.id, mark: '', reason: 'it is on hold', isAsked: true } as const;
    return set(key, footing, { proven, held });
  });
}

export function setFooting(
  fold: Fold,
  { app: id, key, from, footing }: CommandOf<'stack.footing'>,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, id);
  if (!dequal(app.footings?.get(key) ?? {}, from) || dequal(from, footing)) return [];
  return [
    { parents: headsOf(state.footings.get(key)), body: { kind: 'stack.footing', app: id, key, footing } },
  ];
}
