import { PlatformError } from '../../errors.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { mustMember, mustVolume, pastOf } from './decide-volume.ts';
import { supersedes } from './roles.ts';

export function mirrorVolume(
  fold: Fold,
  { app, volume: id, wish, after }: CommandOf<'volume.mirror'>,
): readonly OpDraft[] {
  const { state, volume } = mustVolume(fold, app, id);
  const known = volume.mirror;
  if (after !== undefined && after !== (known?.by ?? null)) return [];
  if (wish.peer !== null) mustMember(fold, wish.peer, `Cannot replicate volume "${volume.name}"`);
  const isSame = wish.isOn
    ? known?.isOn === true && known.peer === wish.peer && known.failover === wish.failover
    : known?.isOn !== true;
  // Turning off a copy that the policy has not made yet is an opt-out too.
  const inherits = known === undefined && fold.view.protection !== undefined ? 'all' : known?.inherits;
  if (isSame && inherits === wish.inherits) return [];
  return [{ parents: headsOf(state.mirror), body: { kind: 'volume.mirror', app, volume: id, wish } }];
}

/** Any peer that knows chosen roles may write them. They never move the volume. */
export function publishMirrorRoles(
  fold: Fold,
  { app, volume: id, base, roles }: CommandOf<'volume.mirror-roles'>,
): readonly OpDraft[] {
  const { state, volume } = mustVolume(fold, app, id);
  if (volume.mirror?.base !== base) return [];
  if (volume.mirror.roles !== undefined && !supersedes(roles, volume.mirror.roles)) return [];
  const parents = [...pastOf(state), ...headsOf(state.mirror)];
  return [{ parents, body: { kind: 'volume.mirror-roles', app, volume: id, base, roles } }];
}

export function silenceVolume(
  fold: Fold,
  { app, volume: id, isSilenced }: CommandOf<'volume.silence'>,
): readonly OpDraft[] {
  const { state, volume } = mustVolume(fold, app, id);
  if ((volume.isSilenced === true) === isSilenced) return [];
  return [{ parents: headsOf(state.silence), body: { kind: 'volume.silence', app, volume: id, isSilenced } }];
}

/** Writes ordinary moves. */
export function handOver(fold: Fold, { to, parts }: CommandOf<'volume.handOver'>): readonly OpDraft[] {
  return parts.map(({ app, volume: id, source, copy, handover, hold }): OpDraft => {
    const { state, volume } = mustVolume(fold, app, id);
    const what = `Cannot move volume "${volume.name}"`;
    mustMember(fold, to, what);
    if (volume.place.copy !== source || state.ready.has(copy))
      throw new PlatformError('conflict', `${what}: it was moved or restored meanwhile`);
    if (handover.cause === 'switch' && (!volume.ready || volume.heldBy !== hold))
      throw new PlatformError('conflict', `${what}: its dynos were not stopped for this move`);
    const move = { to: { peer: to, copy }, from: volume.place, handover };
    return { parents: pastOf(state), body: { kind: 'volume.move', app, volume: id, ...move } };
  });
}
