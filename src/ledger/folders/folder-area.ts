import { dequal } from 'dequal';
import { z } from 'zod';
import { PlatformError } from '../../errors.ts';
import { anywhere, type Area } from '../area.ts';
import { count, matching, peer, text } from '../body-fields.ts';
import type { CommandOf } from '../command.ts';
import type { Fold } from '../fold-state.ts';
import type { OpDraft } from '../op.ts';
import { headsOf, writtenBy } from '../register.ts';
import { applyFolder, placeKey } from './fold-folders.ts';
import { FOLDER_NAME_PATTERN, type FolderBody, type FolderCommand } from './folder-types.ts';

/** A host checks each of its folders every few seconds. */
const PER_HOST_MAX = 200;
const path = text(4_096);

export const innerMounts = z.array(z.object({ path, bornAt: count })).readonly();

export const folderPlace = z.object({
  path,
  realPath: path,
  mountPoint: path,
  fileSystem: text(256),
  isUnfilled: z.literal(true).exactOptional(),
  forgottenMounts: innerMounts.exactOptional(),
});

export const folderArea: Area<FolderBody, FolderCommand> = {
  bodies: {
    'folder.set': z.object({
      name: matching<string>(FOLDER_NAME_PATTERN),
      host: peer,
      place: folderPlace.nullable(),
    }),
    'folder.backups': z.object({ name: matching<string>(FOLDER_NAME_PATTERN), isOn: z.boolean() }),
  },
  folds: {
    'folder.set': ({ folders }, op, body) => ({ folders: applyFolder(folders, op, body) }),
    'folder.backups': ({ folderBackups }, op, { name, isOn }) => ({
      folderBackups: new Map(folderBackups).set(name, writtenBy(op, folderBackups?.get(name), isOn)),
    }),
  },
  commands: {
    'folder.set': { home: anywhere, decide: setFolder },
    'folder.backups': { home: anywhere, decide: chooseBackups },
  },
};

function setFolder(
  { view, state }: Fold,
  { name, host, place }: CommandOf<'folder.set'>,
): readonly OpDraft[] {
  const before = view.folders.get(name)?.get(host) ?? null;
  if (dequal(before, place)) return [];
  if (
    before === null &&
    [...view.folders.values()].filter((hosts) => hosts.has(host)).length >= PER_HOST_MAX
  ) {
    throw new PlatformError('conflict', `The host has reached the limit of ${PER_HOST_MAX} folders`, {
      hint: 'Remove one with `kith folders:remove NAME`',
    });
  }
  const parents = headsOf(state.folders.get(placeKey({ name, host })));
  return [{ parents, body: { kind: 'folder.set', name, host, place } }];
}

function chooseBackups(
  { view, state }: Fold,
  { name, isOn }: CommandOf<'folder.backups'>,
): readonly OpDraft[] {
  if ((view.backedUpFolders?.has(name) ?? false) === isOn) return [];
  return [{ parents: headsOf(state.folderBackups?.get(name)), body: { kind: 'folder.backups', name, isOn } }];
}
