import { listRemotes, remoteApp } from '../deploys/push/git.ts';
import { ApiError, UsageError } from './cli-error.ts';
import type { Context } from './context.ts';
import type { AppMention } from './specs.ts';

/** Kith serves an app at `/APP.git`. Other git hosts put an owner before the name. */
const KITH_REMOTE = /:\/\/[^/]*\/[^/]+\/?$/;

/**
 * Finds the trailing flag that names another app than the default one. Only a look-up can tell `rake -r staging` from
 * `rspec -r spec_helper`. If it fails, the command must not run at all.
 */
export async function findTrailingApp(
  context: Context,
  mentions: readonly AppMention[],
): Promise<{ readonly mention: AppMention; readonly app: string } | null> {
  for (const mention of mentions.toReversed()) {
    const app = await appOf(context, mention);
    if (app !== null) return app === (await defaultApp(context)) ? null : { mention, app };
  }
  return null;
}

async function appOf(context: Context, { flag, value, mayBeGroup }: AppMention): Promise<string | null> {
  if (flag === 'app') return (await exists(context, value, mayBeGroup)) ? value : null;
  const remote = (await listRemotes(context.world)).find(({ name }) => name === value);
  return KITH_REMOTE.test(remote?.url ?? '') ? await remoteApp(context.world, value) : null;
}

async function exists(context: Context, app: string, mayBeGroup: boolean): Promise<boolean> {
  if (!/^[a-z\d][a-z\d-]*$/.test(app)) return false;
  try {
    await context.api.get(`/apps/${app}`);
    return true;
  } catch (error) {
    // A collaborator gets 403 for an unknown name too.
    if (error instanceof ApiError && (error.status === 404 || (error.status === 403 && mayBeGroup)))
      return false;
    throw error;
  }
}

function defaultApp(context: Context): Promise<string | null> {
  return context.app().catch((error: unknown) => {
    if (error instanceof UsageError) return null;
    throw error;
  });
}
