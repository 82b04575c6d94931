import type { PeerId } from '../../ids.ts';
import type { FoldOp } from '../fold-op.ts';
import { writtenBy, type Register } from '../register.ts';
import type { FolderBody, FolderPlace, Folders } from './folder-types.ts';

/** By `placeKey`. */
export type FoldersState = ReadonlyMap<string, Register<FolderBody>>;

export function placeKey({ name, host }: Pick<FolderBody, 'name' | 'host'>): string {
  return `${name} ${host}`;
}

export function applyFolder(state: FoldersState, op: FoldOp, body: FolderBody): FoldersState {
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
