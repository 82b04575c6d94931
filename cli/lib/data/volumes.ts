import { setTimeout as sleep } from 'node:timers/promises';
import type { VolumeResource } from '../../../src/api/data/volume.ts';
import type { VolumeShareResource } from '../../../src/api/data/volume-share.ts';
import type { Client } from '../api/client.ts';
import { UsageError } from '../line/cli-error.ts';
import type { Paint } from '../print/paint.ts';
import { describeRestoreProgress } from '../../../src/api/data/running-restore.ts';
import type { UpdateProgress } from '../print/screen.ts';

export type VolumePath = `/kith/apps/${string}/volumes/${string}`;

/** Terabytes take days on a slow link. Peers abort stalled transfers themselves. */
export const COPY_MS = 14 * 24 * 3_600_000;
const LOOK_MS = 1_000;

export function volumesPath(app: string): `/kith/apps/${string}/volumes`;
export function volumesPath(app: string, volume: string): VolumePath;
export function volumesPath(app: string, volume = ''): string {
  const path = `/kith/apps/${encodeURIComponent(app)}/volumes` as const;
  return volume === '' ? path : `${path}/${encodeURIComponent(volume)}`;
}

/** The API path of the shares that an app takes part in, or of one share. */
export function sharesPath(app: string): `/kith/apps/${string}/volume-shares`;
export function sharesPath(app: string, share: string): `/kith/apps/${string}/volume-shares/${string}`;
export function sharesPath(app: string, share = ''): string {
  const path = `/kith/apps/${encodeURIComponent(app)}/volume-shares` as const;
  return share === '' ? path : `${path}/${share}`;
}

export function readShares(api: Client, app: string): Promise<readonly VolumeShareResource[]> {
  return api.get(sharesPath(app));
}

export function paintVolumeState({ state }: VolumeResource, paint: Paint): string {
  return state === 'ready' ? paint.green(state) : paint.yellow(state);
}

/** `web:/app/data`, or an empty string if the volume is not mounted. */
export function formatMount({ mount }: VolumeResource): string {
  return mount === null ? '' : `${mount.type}:${mount.path}`;
}

export function formatShare({ type, path, read_only }: VolumeShareResource): string {
  return `${type}:${path}${read_only ? ' (read-only)' : ''}`;
}

/** Parses `web:/app/data`. */
export function parseMount(text: string): { readonly type: string; readonly path: string } {
  const colon = text.indexOf(':');
  if (colon > 0 && text[colon + 1] === '/')
    return { type: text.slice(0, colon), path: text.slice(colon + 1) };
  throw new UsageError(`Invalid mount "${text}"`, 'Write TYPE:/PATH, as in web:/app/data');
}

/** Polls the volume's current activity and passes it to `update` while `work` runs. */
export function whileTold<T>(
  api: Client,
  path: VolumePath,
  update: (status: string) => void,
  work: () => Promise<T>,
): Promise<T> {
  return whilePolling(async (signal) => (await api.get(path, { signal })).doing, update, work);
}

/** Shows how far the restores of an app's volumes have come while `work` runs. Null stands for all apps. */
export function whileRestoring<T>(
  api: Client,
  app: string | null,
  update: UpdateProgress,
  work: () => Promise<T>,
): Promise<T> {
  const read = async (signal: AbortSignal): Promise<string | null> =>
    (await api.get('/kith/running-restores', { signal }))
      .filter((each) => app === null || each.app.name === app || each.app.id === app)
      .map(describeRestoreProgress)
      .join('; ') || null;
  return whilePolling(read, (status) => update(status, { isLogged: true }), work);
}

/** Passes each status that `read` finds to `update` while `work` runs. */
export async function whilePolling<T>(
  read: (signal: AbortSignal) => Promise<string | null>,
  update: (status: string) => void,
  work: () => Promise<T>,
): Promise<T> {
  const over = new AbortController();
  const tell = async (): Promise<void> => {
    while (!over.signal.aborted) {
      await sleep(LOOK_MS, undefined, { signal: over.signal });
      const doing = await read(over.signal);
      if (doing !== null) update(doing);
    }
  };
  // A failed or cancelled progress request must not fail the operation.
  const telling = tell().catch(() => {});
  try {
    return await work();
  } finally {
    over.abort();
    await telling;
  }
}
