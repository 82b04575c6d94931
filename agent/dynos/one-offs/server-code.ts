import { bundledScripts } from '../../../src/lib/databases/bundled-scripts.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { OneOffRequest } from '../../../src/interfaces/local-peer.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { SlugRef } from '../../../src/ledger/releases/release-types.ts';
import type { View } from '../../../src/ledger/view.ts';

/** A database server's scripts, which a shell runs on in place of its app's code. */
export type ServerCode = { readonly app: App; readonly slug: SlugRef };

/** Null if the dyno runs its own app's code. */
export function serverCodeFor({ apps }: View, { server }: OneOffRequest): ServerCode | null {
  if (server === undefined) return null;
  const app = apps.get(server);
  const slug = app === undefined ? null : bundledScripts(app);
  if (app !== undefined && slug !== null) return { app, slug };
  throw new PlatformError('unavailable', "This host does not know the database server's scripts", {
    hint: 'Try again in a moment',
  });
}

/** The app's settings for the client. Others, such as PATH and LD_PRELOAD, only suit the app's own code. */
export function clientVars(env: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(Object.entries(env).filter(([key]) => /^(PG[A-Z]|DYNO$)/.test(key)));
}
