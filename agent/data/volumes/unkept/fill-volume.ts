import { isUtf8 } from 'node:buffer';
import { readdir, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { moveDurably } from '../../../../outside/replace.ts';
import { takenPaths } from '../../../../src/dynos/containers/plan-declared.ts';
import { messageOf } from '../../../../src/errors.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { Logs } from '../../../../src/interfaces/logs.ts';
import type { LeftFiles } from '../../../../src/interfaces/runtime.ts';
import type { KeepOrder, KeepPart } from '../../../../src/interfaces/unkept-files.ts';
import { listSome } from '../../../../src/lib/text/list-some.ts';
import { visibleText } from '../../../../src/lib/text/visible-text.ts';
import { mustFit } from '../../../lib/files/keep-room.ts';
import { swapEntries } from '../swap-entries.ts';
import type { VolumeFolders } from '../volume-folders.ts';
import { copyOut, folderRights } from './copy-out.ts';
import { hasWritten } from './has-written.ts';
import { measureLeft } from './measure-data.ts';
import { isUnfit } from './stage-copy.ts';

type Parts = {
  readonly localPeer: Pick<LocalPeer, 'view'>;
  readonly folders: VolumeFolders;
  readonly logs: Pick<Logs, 'append'>;
};

type Filling = {
  readonly order: KeepOrder;
  readonly part: KeepPart;
  readonly files: LeftFiles;
  /** Whether the volume is still on this host. */
  readonly isHere: () => boolean;
};

type Lack = { readonly found: string; readonly hint: string };

/** The sizes of the parts that did not fit, so that no retry fills the disk again. Measuring reads all their files. */
const unfitBytes = new WeakMap<KeepPart, number>();

/**
 * Copies an exited dyno's files into one volume of its order.
 * @returns why the volume lacks some of them, or null
 * @throws NoRoom, which the doctor shows at once
 */
export async function fillVolume(parts: Parts, filling: Filling): Promise<Lack | null> {
  const { folders, localPeer, logs } = parts;
  const { order, part, files } = filling;
  const { volume, copy, data, ifWrittenSince } = part;
  if (ifWrittenSince !== undefined && !(await hasWritten(await files(data.folder, 'folder'), ifWrittenSince)))
    return null;
  const app = localPeer.view().apps.get(order.app);
  const mounts = [...order.parts.map(({ path }) => path), ...(app ? takenPaths(app, order.type) : [])];
  const action = `start ${order.type} of "${app?.name}" before its files at "${visibleText(data.folder)}" are copied into a volume`;
  const mustHaveRoom = (): Promise<void> =>
    mustFit({
      action,
      dir: dirname(folders.path(volume, copy)),
      bytes: unfitBytes.get(part) ?? 0,
      isChore: false,
    });
  await mustHaveRoom();
  try {
    return await copyIn(folders, filling, mounts);
  } catch (error) {
    if (!isUnfit(error) || unfitBytes.has(part)) throw error;
    unfitBytes.set(part, await measureLeft(files, [data], mounts, Infinity));
    const cause = await mustHaveRoom().then(
      () => error,
      (noRoom: unknown) => noRoom,
    );
    const text = `${messageOf(cause)}. The files are safe. Free some space on this dyno's host, and Kith goes on by itself`;
    logs.append({ app: order.app, source: 'heroku', process: `${order.type}.1`, text });
    throw cause;
  }
}

async function copyIn(
  folders: VolumeFolders,
  { part, files, isHere }: Filling,
  mounts: readonly string[],
): Promise<Lack | null> {
  const { volume, copy, data } = part;
  await using staged = await folders.scratch();
  const missing = await copyOut(files, data, mounts, staged.path);
  const names = await readdir(staged.path);
  const lack =
    missing.length === 0
      ? null
      : {
          found: `the dyno no longer had ${listSome(missing)} when it stopped`,
          hint: 'See `kith logs -a APP`',
        };
  if (lack !== null && names.length === 0) return lack;
  if (!isHere()) {
    await moveDurably(staged.path, await folders.keptPath(volume, copy));
    return {
      found: 'its volume was destroyed or recovered on another host meanwhile',
      hint: 'The files are safe as kept data. See `kith backups -a APP`',
    };
  }
  const live = folders.path(volume, copy);
  const giveRights = await folderRights(staged.path, data, names);
  await moveOddNames(staged.path, live);
  await swapEntries({ staged: staged.path, live, trash: folders.replacedPath(volume) }, names);
  await giveRights(live);
  return lack;
}

/** A swap takes its paths as text, and so misses names that are not UTF-8. It syncs these moves too. */
async function moveOddNames(staged: string, live: string): Promise<void> {
  for (const name of await readdir(staged, { encoding: 'buffer' })) {
    if (isUtf8(name)) continue;
    const pathIn = (dir: string): Buffer => Buffer.concat([Buffer.from(`${dir}/`), name]);
    // The volume was empty, so only an interrupted attempt can have put it there.
    await rm(pathIn(live), { recursive: true, force: true });
    await rename(pathIn(staged), pathIn(live));
  }
}
