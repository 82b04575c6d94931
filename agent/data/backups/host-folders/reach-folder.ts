import { getSystemErrorMap } from 'node:util';
import type { Found, Rest } from '../../../../src/dynos/folders/sighting.ts';
import { explain, PlatformError } from '../../../../src/errors.ts';
import { revealHint, sandboxHint, stateText } from '../../../../src/lib/reports/folder-state-text.ts';
import { deviceOf } from '../../../lib/files/device-of.ts';
import { hasCode } from '../../../lib/files/system-calls.ts';
import type { FileCalls } from '../folder-helper/file-calls.ts';
import { helperCalls } from '../folder-helper/helper-calls.ts';
import type { BackupParts } from '../parts.ts';

const LOOK_EVERY_MS = 15_000;

/** A host folder that is mounted, and that the agent itself can read. */
export type ReachedFolder = {
  readonly name: string;
  readonly found: Found;
  /** The mounts inside it that /etc/fstab lists and the host lacks. */
  readonly unmounted: readonly string[];
  readonly root: string;
  readonly calls: FileCalls;
  readonly isEmpty: boolean;
};

/** Docker may see a folder that the service's sandbox hides from the agent, such as one in /home. */
export async function reachFolder(parts: BackupParts, name: string): Promise<ReachedFolder> {
  const { found, unmounted } = await mustBeReady(parts, name);
  const root = found.place.realPath;
  const hidden = new PlatformError(
    'conflict',
    `The service's sandbox hides the folder "${name}" from the agent on "${parts.name}"`,
    { hint: revealHint(root) },
  );
  if (deviceOf(root) !== found.device) throw hidden;
  const calls = helperCalls(root);
  const hasEntries = await calls.hasEntries(root).catch((error: unknown) => {
    throw hasCode(error, ['ENOENT']) ? hidden : folderFailure(parts, name, root, error);
  });
  return { name, found, unmounted, root, calls, isEmpty: !hasEntries };
}

export async function mustBeMounted(parts: BackupParts, { name, found }: ReachedFolder): Promise<void> {
  if ((await mustBeReady(parts, name)).found.mark === found.mark) return;
  throw new PlatformError(
    'unavailable',
    `The folder "${name}" was replaced or mounted again on "${parts.name}"`,
  );
}

/** Ends the work when the folder goes away or hangs, and fails it unless the same mount is there at its end. */
export async function whileMounted<T>(
  parts: BackupParts,
  folder: ReachedFolder,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const lost = new AbortController();
  const check = (): Promise<void> => mustBeMounted(parts, folder);
  // A look that fails by itself says nothing about the folder.
  const onFailure = (error: unknown): void =>
    error instanceof PlatformError ? lost.abort(error) : undefined;
  using _ = setInterval(() => void check().catch(onFailure), LOOK_EVERY_MS);
  const result = await work(lost.signal).catch(async (error: unknown) => {
    if (!lost.signal.aborted && !parts.closing.aborted) await check().catch(onFailure);
    throw lost.signal.aborted ? lost.signal.reason : error;
  });
  lost.signal.throwIfAborted();
  await check();
  return result;
}

/** The system's message has only a path in /proc. */
export function folderFailure(
  { name: host }: BackupParts,
  name: string,
  root: string,
  cause: unknown,
): PlatformError {
  if (cause instanceof PlatformError) return cause;
  const known = [...getSystemErrorMap().values()].find(([code]) => hasCode(cause, [code]));
  return new PlatformError(
    hasCode(cause, ['ENOSPC', 'EDQUOT']) ? 'disk_full' : 'conflict',
    `Cannot use the folder "${name}" on "${host}": ${known?.[1] ?? explain(cause)}`,
    {
      cause,
      hint: hasCode(cause, ['EROFS'])
        ? `Check that it is mounted for writing. ${sandboxHint(`ReadWritePaths=${root}`)}`
        : hasCode(cause, ['EACCES', 'EPERM'])
          ? "Give the agent's user access to it. A NAS goes by that user's id"
          : 'Check its disk or NAS',
    },
  );
}

async function mustBeReady({ hostFolders, name: host }: BackupParts, name: string): Promise<Rest> {
  const seen = await hostFolders.sight(name);
  if (seen.state === 'ready') return { found: seen, unmounted: [] };
  if (seen.rest !== undefined) return seen.rest;
  throw new PlatformError('unavailable', `The folder "${name}" ${stateText(seen.state)} on "${host}"`, {
    hint: `Mount its disk, or give it another place with \`kith folders:add ${name} PATH\``,
  });
}
