import { ApiError } from '../line/cli-error.ts';
import type { Client } from './client.ts';

/**
 * Gets a resource of an app. If the user may not view that app, searches a list instead: an add-on's or a pipeline's
 * owner sees its links to all apps there.
 */
export async function getOrFind<T>(
  api: Client,
  path: string,
  listPath: string,
  isWanted: (each: T) => boolean,
): Promise<T> {
  try {
    return await api.get<T>(path);
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 403) throw error;
    const found = (await api.get<readonly T[]>(listPath)).find(isWanted);
    if (found === undefined) throw error;
    return found;
  }
}
