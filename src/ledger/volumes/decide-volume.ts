import { notFound, PlatformError } from '../../errors.ts';
import type { AppId, OpId, PeerId, ProcessType, VolumeId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import { mustApp } from '../apps/decide-app.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { lostWith, mirrorHostName } from './lost-volume.ts';
import { copiesInUse, progressKey, type VolumeMove, type VolumeState } from './fold-volume.ts';
import { mustShareNothing, mustSuitType } from './mount-rules.ts';
import { shareKey, sharesFrom } from './shares.ts';
import type { Volume } from './volume-types.ts';
import { mustAllowHold } from './hold-rules.ts';
import { writerOf } from './holders.ts';
import type { Home } from './home-types.ts';

const NAME_PATTERN = /^[a-z0-9][a-z0-9-]{0,29}$/;
const NAME_HINT = 'Use up to 30 lowercase letters, digits and dashes';
export const VOLUMES_MAX = 50;

export function createVolume(
  fold: Fold,
  { app: id, volume, name, place, links: asked }: CommandOf<'volume.create'>,
): readonly OpDraft[] {
  const { state, app } = mustApp(fold, id);
  const refuse = (code: 'invalid_params' | 'conflict', found: string, hint: string): never => {
    throw new PlatformError(code, `Cannot create volume "${name}": ${found}`, { hint });
  };
  // A retried request.
  if (state.volumes.has(volume)) return [];
  if (!NAME_PATTERN.test(name)) refuse('invalid_params', 'the name is not valid', NAME_HINT);
  const namesake = [...app.volumes.values()].find((other) => other.name === name);
  const isLost = namesake !== undefined && lostWith(fold.view, namesake) !== null;
  if (namesake !== undefined && !isLost) {
    refuse('conflict', `"${app.name}" already has a volume with this name`, 'See `kith volumes -a APP`');
  }
  const holder = namesake === undefined ? null : mirrorHostName(fold.view, namesake);
  // A copy that nobody asked for must not be in the way. Its host sets it aside as kept data.
  if (holder !== null && namesake?.mirror?.inherits !== 'all') {
    const hint = `Continue with it: \`kith volumes:recover ${name} -a ${app.name}\`. To start empty, first run \`kith volumes:replicate ${name} --off -a ${app.name}\``;
    refuse('conflict', `the lost volume of that name has a live copy on "${holder}"`, hint);
  }
  if (app.volumes.size >= VOLUMES_MAX) {
    refuse('conflict', `"${app.name}" has reached the limit of ${VOLUMES_MAX} volumes`, 'Destroy one first');
  }
  mustMember(fold, place.peer, `Cannot create volume "${name}"`);
  const links = asked ?? namesake?.links;
  const created: OpDraft = {
    parents: [],
    body: { kind: 'volume.create', app: id, volume, name, place, ...(links && { links }) },
  };
  if (namesake === undefined) return [created];
  // The new volume replaces a lost one of the same name, and inherits its mount and shares.
  const { mount } = namesake;
  const ended: OpDraft = {
    parents: [],
    body: { kind: 'volume.destroy', app: id, volume: namesake.id, copies: [] },
  };
  const shares = sharesFrom(fold.view, id, namesake.id).map(
    ({ app: user, type, path, isReadOnly }): OpDraft => ({
      parents: headsOf(mustApp(fold, user.id).state.shares.get(shareKey({ type, path }))),
      body: { kind: 'volume.share', app: user.id, type, path, from: { owner: id, volume, isReadOnly } },
    }),
  );
  if (mount === null) return [created, ended, ...shares];
  const value = { type: mount.type, path: mount.path };
  return [
    created,
    ended,
    ...shares,
    { parents: [], body: { kind: 'volume.mount', app: id, volume, mount: value } },
  ];
}

/** Writes the create op again, with the new name. */
export function renameVolume(
  fold: Fold,
  { app: id, volume: volumeId, name, replaces, links }: CommandOf<'volume.rename'>,
): readonly OpDraft[] {
  const { app, state, volume } = mustVolume(fold, id, volumeId);
  // A retried request.
  if (volume.name === name) return [];
  const refuse = (code: 'invalid_params' | 'conflict', found: string, hint: string): never => {
    throw new PlatformError(code, `Cannot give "${volume.name}" the name "${name}": ${found}`, { hint });
  };
  const keep = `The files at ${volume.mount?.path} are safe in "${volume.name}". See \`kith volumes -a APP\``;
  if (!NAME_PATTERN.test(name)) refuse('invalid_params', 'the name is not valid', NAME_HINT);
  if (app.volumes.values().some((other) => other.name === name && other.id !== replaces))
    refuse('conflict', `"${app.name}" already has a volume with this name`, keep);
  // A schedule finds its volume by name. The policy makes its own anew.
  const isScheduled = fold.view.backups.schedules
    .values()
    .filter(({ isEnded, isInherited }) => !isEnded && isInherited !== true)
    .some(({ subject }) => subject.type === 'volume' && subject.app === id && subject.name === volume.name);
  if (isScheduled) refuse('conflict', 'a backup schedule has its present name', keep);
  const place = state.created.at(-1)?.value.place ?? volume.place;
  return [
    ...(replaces === undefined
      ? []
      : destroyVolume(fold, { type: 'volume.destroy', app: id, volume: replaces })),
    {
      parents: headsOf(state.created),
      body: { kind: 'volume.create', app: id, volume: volumeId, name, place, ...(links && { links }) },
    },
  ];
}

export function mountVolume(
  fold: Fold,
  { app: id, volume: volumeId, mount }: CommandOf<'volume.mount'>,
): readonly OpDraft[] {
  const { app, state, volume } = mustVolume(fold, id, volumeId);
  const parents = headsOf(state.mount);
  if (mount === null) {
    if (volume.mount === null) return [];
    return [{ parents, body: { kind: 'volume.mount', app: id, volume: volumeId, mount: null } }];
  }
  const { process, path } = mount;
  if (volume.mount?.type === process && volume.mount.path === path) return [];
  mustSuitType(fold.view, app, volume, { type: process, path, isShare: false });
  const value = { type: process as ProcessType, path };
  return [{ parents, body: { kind: 'volume.mount', app: id, volume: volumeId, mount: value } }];
}

/** Stops a volume's dynos, or lets them run again. Only the peer that has the volume may do this. */
export function holdVolume(
  fold: Fold,
  { app, volume: id, by, why }: CommandOf<'volume.hold'>,
): readonly OpDraft[] {
  const { app: owner, state, volume } = mustVolume(fold, app, id);
  mustBeAt(volume, by);
  if (volume.hold === null && why === null) return [];
  mustAllowHold(fold.view, { app: owner, volume }, why);
  return [holdDraft(app, id, state, why)];
}

export function moveVolume(
  fold: Fold,
  { app, volume: id, by, hold, to }: CommandOf<'volume.move'>,
): readonly OpDraft[] {
  const { state, volume } = mustVolume(fold, app, id);
  mustBeAt(volume, by);
  if (!volume.ready || volume.heldBy !== hold || state.ready.has(to.copy)) {
    throw new PlatformError(
      'conflict',
      `Cannot move volume "${volume.name}": its dynos were not stopped for this move`,
    );
  }
  mustMember(fold, to.peer, `Cannot move volume "${volume.name}"`);
  return [moveDraft(app, id, state, { to, from: volume.place })];
}

/** Writes an ordinary move. */
export function recoverVolume(
  fold: Fold,
  { app, volume: id, from, to, recovery, awaited }: CommandOf<'volume.recover'>,
): readonly OpDraft[] {
  const { state, volume } = mustVolume(fold, app, id);
  mustBeAt(volume, from.peer);
  mustMember(fold, to.peer, `Cannot recover volume "${volume.name}"`);
  return [
    moveDraft(app, id, state, {
      to,
      from: volume.place,
      cause: 'recovery',
      ...(recovery && { recovery }),
      ...(awaited && { awaited }),
    }),
    ...(volume.home ? [homeDraft(app, id, state, { peer: to.peer, cause: 'chosen' })] : []),
  ];
}

export function recordHome(
  fold: Fold,
  { app, volume: id, home, after }: CommandOf<'volume.home'>,
): readonly OpDraft[] {
  const { state, volume } = mustVolume(fold, app, id);
  if (after !== undefined && after !== (volume.home?.by ?? null)) return [];
  if (home.cause === 'chosen' && volume.home?.cause === 'chosen' && volume.home.peer === home.peer) return [];
  mustMember(fold, home.peer, `Cannot change the home of volume "${volume.name}"`);
  return [homeDraft(app, id, state, home)];
}

export function recordProgress(
  fold: Fold,
  { app, volume: id, by, copy, progress }: CommandOf<'volume.progress'>,
): readonly OpDraft[] {
  const { state, volume } = mustVolume(fold, app, id);
  mustBeAt(volume, by);
  if (volume.place.copy !== copy || !volume.ready)
    throw new PlatformError(
      'conflict',
      `The files of volume "${volume.name}" were replaced during its recovery`,
    );
  const parents = [...pastOf(state), ...headsOf(state.progress.get(progressKey(copy, progress)))];
  return [{ parents, body: { kind: 'volume.ready', app, volume: id, copy, progress } }];
}

export function readyVolume(
  fold: Fold,
  { app, volume: id, by, copy }: CommandOf<'volume.ready'>,
): readonly OpDraft[] {
  const { state, volume } = mustVolume(fold, app, id);
  mustBeAt(volume, by);
  if (volume.place.copy !== copy || volume.ready) return [];
  const parents = pastOf(state);
  const ready: OpDraft = { parents, body: { kind: 'volume.ready', app, volume: id, copy } };
  return volume.hold === null ? [ready] : [ready, holdDraft(app, id, state, null)];
}

export function returnVolume(
  fold: Fold,
  { app, volume: id, by }: CommandOf<'volume.return'>,
): readonly OpDraft[] {
  const { state, volume } = mustVolume(fold, app, id);
  const { place, from, ready } = volume;
  if (ready || from === null) return [];
  const isLost = fold.view.members.get(writerOf(volume))?.state === 'removed' && from.peer === by;
  if (!isLost) mustBeAt(volume, by);
  const back = moveDraft(app, id, state, { to: from, from: place });
  return volume.hold === null ? [back] : [back, holdDraft(app, id, state, null)];
}

/** Records or removes a backup. The volume itself may already be destroyed. */
export function backupVolume(
  fold: Fold,
  { app: id, volume, backup, kept }: CommandOf<'volume.backup'>,
): readonly OpDraft[] {
  const { app, state } = mustApp(fold, id);
  const known = state.volumes.get(volume);
  if (known === undefined || (kept === null && !app.backups.has(backup))) {
    const resource = kept === null ? 'backup' : 'volume';
    throw new PlatformError('not_found', `Couldn't find that ${resource}.`, { resource });
  }
  if (kept !== null) mustMember(fold, kept.peer, 'Cannot store a backup');
  // A retried request.
  if (kept !== null && known.backups.has(backup)) return [];
  const parents = headsOf(known.backups.get(backup));
  return [{ parents, body: { kind: 'volume.backup', app: id, volume, backup, kept } }];
}

export function destroyVolume(
  fold: Fold,
  { app, volume: id }: CommandOf<'volume.destroy'>,
): readonly OpDraft[] {
  const { app: owner, volume } = mustVolume(fold, app, id);
  mustShareNothing(fold.view, owner, id);
  if (volume.mount !== null) {
    throw new PlatformError(
      'conflict',
      `Cannot destroy volume "${volume.name}": "${volume.mount.type}" has it mounted`,
      { hint: `Unmount it first: \`kith volumes:unmount ${volume.name} -a APP\`` },
    );
  }
  return [{ parents: [], body: { kind: 'volume.destroy', app, volume: id, copies: copiesInUse(volume) } }];
}

/** The parents for an op about the volume's location: its creation and its latest moves. */
export function pastOf({ created, moved, echoes }: VolumeState): readonly OpId[] {
  return [...headsOf(created), ...headsOf(moved), ...headsOf(echoes)];
}

function homeDraft(app: AppId, volume: VolumeId, state: VolumeState, home: Home): OpDraft {
  return {
    parents: [...pastOf(state), ...headsOf(state.home)],
    body: { kind: 'volume.home', app, volume, home },
  };
}

export function holdDraft(app: AppId, volume: VolumeId, state: VolumeState, why: Volume['hold']): OpDraft {
  return { parents: headsOf(state.hold), body: { kind: 'volume.hold', app, volume, why } };
}

function moveDraft(
  app: AppId,
  volume: VolumeId,
  state: VolumeState,
  move: VolumeMove & { readonly cause?: string },
): OpDraft {
  return { parents: pastOf(state), body: { kind: 'volume.move', app, volume, ...move } };
}

export function mustVolume(
  fold: Fold,
  app: AppId,
  id: VolumeId,
): { app: App; state: VolumeState; volume: Volume } {
  const found = mustApp(fold, app);
  const state = found.state.volumes.get(id);
  const volume = found.app.volumes.get(id);
  if (state === undefined || volume === undefined) {
    throw notFound('volume', "Couldn't find that volume.");
  }
  return { app: found.app, state, volume };
}

function mustBeAt(volume: Volume, peer: PeerId): void {
  if (writerOf(volume) === peer) return;
  throw new PlatformError(
    'conflict',
    `Cannot change volume "${volume.name}" from this host: it is on another host`,
    {
      hint: 'See `kith volumes -a APP`',
    },
  );
}

export function mustMember(fold: Fold, peer: PeerId, what: string): void {
  if (fold.view.members.get(peer)?.state === 'member') return;
  throw notFound('peer', `${what}: there is no such host`, 'See `kith peers`');
}
