import type { PeerId } from '../../ids.ts';
import type { FoldOp } from '../fold-op.ts';
import { writtenBy, type Register } from '../register.ts';
import type { BackedUpFolders, FolderPlace, Folders, PlaceBody } from './folder-types.ts';

/** By `placeKey`. */
export type FoldersState = ReadonlyMap<string, Register<PlaceBody>>;

/** By the folder's name. */
export type FolderBackupsState = ReadonlyMap<string, Register<boolean>>;

export function placeKey({ name, host }: Pick<PlaceBody, 'name' | 'host'>): string {
  return `${name} ${host}`;
}

export function applyFolder(state: FoldersState, op: FoldOp, body: PlaceBody): FoldersState {
  return new Map(state).set(placeKey(body), writtenBy(op, state.get(placeKey(body)), body));
}

export function toFolders(state: FoldersState): Folders {
  const folders = new Map<string, Map<PeerId, FolderPlace>>();
  const latest = [...state.keys()].sort().flatMap((key) => state.get(key)?.[0]?.value ?? []);
  for (const { name, host, place } of latest) {
    if (place !== null) folders.set(name, new Map(folders.get(name)).set(host, place));
  }
  return folders;
}

/** Of concurrent choices, the one that keeps the backups wins. */
export function toBackedUpFolders(state: FolderBackupsState): BackedUpFolders {
  return new Map(
    [...state.keys()].sort().flatMap((name) => {
      const chosen = state.get(name)?.find(({ value }) => value);
      return chosen === undefined ? [] : [[name, chosen.id] as const];
    }),
  );
}
