import { PlatformError } from '../../../../src/errors.ts';
import type { Setbacks } from '../../../../src/interfaces/setbacks.ts';
import { deviceOf } from '../../../lib/files/device-of.ts';
import { callsThrough, type FileCalls } from './file-calls.ts';
import { FolderHelper } from './folder-helper.ts';

/** For each mount, so that a dead share cannot use up the processes of another. */
const HELPERS_MAX = 16;
const IDLE_HELPERS_MAX = 3;

type Agent = { readonly setbacks: Setbacks; readonly closing: AbortSignal };

/** By folder. They belong to the process, because a call that hangs outlasts a restart of the agent within it. */
const helpers = new Map<string, FolderHelper>();
let agent: Agent | undefined;

/** Reports silent folders to this agent's doctor, and keeps them from delaying its stop. */
export function superviseHelpers(current: Agent): void {
  agent = current;
  current.closing.addEventListener('abort', () => endIdle(0), { once: true });
}

/** The calls for a folder that a user has named. They fail with `unavailable` if it does not respond. */
export function helperCalls(folder: string): FileCalls {
  return callsThrough(
    async (name, values) => await (helpers.get(folder) ?? start(folder)).call(name, values),
  );
}

function start(folder: string): FolderHelper {
  endIdle(IDLE_HELPERS_MAX);
  const device = deviceOf(folder);
  if ([...helpers].filter(([path, { isIdle }]) => !isIdle && deviceOf(path) === device).length >= HELPERS_MAX)
    throw new PlatformError(
      'unavailable',
      `Cannot use "${folder}": Kith is waiting for ${HELPERS_MAX} other folders of that mount`,
      { hint: 'Check its NAS or disk' },
    );
  const work = { kind: 'folder', key: folder } as const;
  const helper = new FolderHelper(folder, {
    isClosing: () => agent?.closing.aborted === true,
    onSilence: (isSilent) =>
      isSilent ? agent?.setbacks.failed(work, 'It is not responding', true) : agent?.setbacks.succeeded(work),
    onEnd: () => void helpers.delete(folder),
  });
  helpers.set(folder, helper);
  return helper;
}

function endIdle(kept: number): void {
  const idle = [...helpers.values()].filter(({ isIdle }) => isIdle);
  for (const helper of idle.toReversed().slice(kept)) helper.end();
}
