import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { mustMember, mustVolume, pastOf } from './decide-volume.ts';
import { isNewer } from './roles.ts';
import { writerOf } from './holders.ts';
import { isExposed } from '../thefts/exposed.ts';

export function replicateVolume(
  fold: Fold,
  { app, volume: id, wish }: CommandOf<'volume.replicate'>,
): readonly OpDraft[] {
  const { state, volume } = mustVolume(fold, app, id);
  const known = volume.replication;
  if (wish.peer !== null) mustMember(fold, wish.peer, `Cannot give volume "${volume.name}" a follower`);
  if (known?.isOn === wish.isOn && known.peer === wish.peer && known.by !== volume.roles?.failedWish)
    return [];
  // Running servers know the secret.
  const kept = { ...wish, secret: known?.secret ?? wish.secret };
  return [
    { parents: headsOf(state.replication), body: { kind: 'volume.replicate', app, volume: id, wish: kept } },
  ];
}

export function renewSecret(
  fold: Fold,
  { app, volume, secret }: CommandOf<'volume.renewSecret'>,
): readonly OpDraft[] {
  const { replication } = mustVolume(fold, app, volume).state;
  const known = replication[0]?.value;
  if (known === undefined || !isExposed(fold.view, known.secret)) return [];
  return [
    {
      parents: headsOf(replication),
      body: { kind: 'volume.replicate', app, volume, wish: { ...known, secret } },
    },
  ];
}

/** Any peer that knows chosen roles may write them. */
export function publishRoles(
  fold: Fold,
  { app, volume: id, base, roles }: CommandOf<'volume.roles'>,
): readonly OpDraft[] {
  const { state, volume } = mustVolume(fold, app, id);
  if (volume.replication?.base !== base) return [];
  if (volume.roles !== undefined && !isNewer(roles, volume.roles)) return [];
  const parents = [...pastOf(state), ...headsOf(state.replication)];
  const chosen: OpDraft = { parents, body: { kind: 'volume.roles', app, volume: id, base, roles } };
  const { peer, copy } = roles.primary;
  if (copy === volume.place.copy) return [chosen];
  return [
    chosen,
    { parents, body: { kind: 'volume.ready', app, volume: id, copy } },
    {
      parents,
      body: {
        kind: 'volume.move',
        app,
        volume: id,
        to: { peer, copy },
        from: volume.place,
        isEcho: true,
        cause: roles.cause,
      },
    },
  ];
}

/** Makes the volume an ordinary one again, by a move to where it is. */
export function endRoles(
  fold: Fold,
  { app, volume: id, by }: CommandOf<'volume.endRoles'>,
): readonly OpDraft[] {
  const { state, volume } = mustVolume(fold, app, id);
  const { roles, place } = volume;
  if (roles?.follower !== null || writerOf(volume) !== by) return [];
  const parents = pastOf(state);
  return [
    { parents, body: { kind: 'volume.ready', app, volume: id, copy: place.copy } },
    { parents, body: { kind: 'volume.move', app, volume: id, to: place, from: place } },
  ];
}
