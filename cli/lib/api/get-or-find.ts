import { ApiError } from '../line/cli-error.ts';

/**
 * Gets a resource of an app. If the user may not view that app, searches a list instead: an add-on's or a pipeline's
 * owner sees its links to all apps there.
 */
export async function getOrFind<T>(
  get: () => Promise<T>,
  list: () => Promise<readonly T[]>,
  isWanted: (each: T) => boolean,
): Promise<T> {
  try {
    return await get();
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 403) throw error;
    const found = (await list()).find(isWanted);
    if (found === undefined) throw error;
    return found;
  }
}
