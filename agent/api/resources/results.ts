import { PlatformError } from '../../../src/errors.ts';
import type { AppId, OpId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Release } from '../../../src/ledger/releases/release-types.ts';
import type { ApiRequest } from '../api.ts';

/** The app created by `app.create`. For a retried request, this is the app from the first attempt. */
export async function createdApp(request: ApiRequest, asked: AppId, ops: readonly OpId[]): Promise<App> {
  const { localPeer } = request.api;
  const found = localPeer.view().apps.get(asked);
  if (found !== undefined) return found;
  for (const id of ops) {
    const app = appOf((await localPeer.op(id))?.body);
    const earlier = app === null ? undefined : localPeer.view().apps.get(app);
    if (earlier !== undefined) return earlier;
  }
  throw notThere('app');
}

/** The release created by a command. If another peer wrote the same release, its op may have a lower id than ours. */
export function madeRelease(app: App, ops: readonly OpId[]): Release {
  const id = ops.flatMap((op) => app.releaseIds.get(op) ?? []).at(-1) ?? app.heldBack ?? app.current;
  const found = id === null ? undefined : app.releases.get(id);
  if (found !== undefined) return found;
  throw notThere('release');
}

/** The error for a retried request whose original result cannot be found. */
export function notThere(resource: string): PlatformError {
  return new PlatformError(
    'conflict',
    `This request was already processed, but its ${resource} no longer exists or belongs to another user`,
    {
      resource,
      hint: 'Send a new Request-Id to create another',
    },
  );
}

function appOf(body: unknown): AppId | null {
  if (typeof body !== 'object' || body === null || !('app' in body)) return null;
  return typeof body.app === 'string' ? (body.app as AppId) : null;
}
