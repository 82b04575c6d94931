import type { AppRestoreResource, TrashedAppResource } from '../../../src/api/data/app-trash.ts';
import { restoreCommand } from '../../../src/api/data/ended-data.ts';
import type { Client } from '../api/client.ts';
import { poll } from '../api/poll.ts';
import { waitUntilSteady } from '../deploys/compose/apply/wait.ts';
import { CliError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import { formatAgo } from '../print/time.ts';
import { remoteApp } from '../deploys/push/git.ts';

const DATA_MS = 30 * 60_000;

export function listTrashedApps(api: Client): Promise<readonly TrashedAppResource[]> {
  return api.get('/kith/trash/apps');
}

/** The cluster finishes a restore by itself, so a repeat only waits again. */
export async function restoreApp(
  context: Context,
  asked: string,
  name?: string,
  key: string = asked,
): Promise<void> {
  const { api, screen, world } = context;
  await listTrashedApps(api);
  const restored = await screen.progress(`Restoring ${screen.app(asked)}`, async (update) => {
    const { id } = await api.post(`/kith/trash/apps/${encodeURIComponent(key)}/restore`, { name });
    const look = async (): Promise<AppRestoreResource | null> => {
      const now = await api.get(`/kith/trash/apps/${id}/restore`);
      if (now.waits_for.length === 0) return now;
      update(`waiting for ${now.waits_for.join(', ')}`, { isLogged: true });
      return null;
    };
    return poll(look, {
      everyMs: world.pollMs,
      withinMs: DATA_MS,
      lateMessage: `The data of "${asked}" is not back yet`,
      hint: 'The restore goes on, and the app then starts by itself. See `kith doctor` for what delays it',
    });
  });
  for (const warning of restored.warnings) screen.warn(warning);
  if (restored.lacks_data) throw new CliError(`"${asked}" is back, but cannot start without its data`);
  const [first, ...others] = restored.apps;
  // `apps:destroy` has removed the remote, but this may be another app's repository.
  if (first && others.length === 0 && !screen.isJson && (await remoteApp(world, context.remote)) === null)
    screen.note(`If you deploy it with git, run \`kith git:remote -a ${first.name}\` in its repository`);
  if (restored.lacks_code)
    throw new CliError(`"${asked}" is back with its data, but cannot start without its code`);
  const running: { readonly app: string; readonly mayEnd: boolean }[] = [];
  for (const app of restored.apps) {
    const formation = await api.get(`/apps/${app.id}/formation`);
    if (formation.some(({ quantity }) => quantity > 0)) running.push({ app: app.name, mayEnd: false });
  }
  try {
    await waitUntilSteady(context, running);
  } finally {
    // Only now, because the dynos of an app that was just destroyed may still have been stopping.
    await warnOfDynoCopies(context, restored);
  }
  if (screen.isJson) screen.json(restored);
  else screen.line(`Restored ${restored.apps.map((app) => app.name).join(', ')}`);
}

/** The app's dynos ended with it, and the new ones start without what those had outside volumes. */
async function warnOfDynoCopies(
  { api, screen, world }: Context,
  { apps }: AppRestoreResource,
): Promise<void> {
  const { copies } = await api.get('/kith/copies/others').catch(() => ({ copies: [] }));
  const named = new Set<string>();
  // The newest comes first, and has what the dyno had when the app was destroyed.
  for (const copy of copies) {
    const { id, dyno, paths, subject, created_at: at } = copy;
    const app = apps.find((each) => each.id === copy.apps[0]?.id);
    const hasData = Boolean(paths?.length) || copy.uncopied === true;
    if (app === undefined || dyno === undefined || !hasData || /^(run|release)\./.test(dyno)) continue;
    if (copy.volume_in_place !== undefined || named.has(subject)) continue;
    named.add(subject);
    const when = at === null ? '' : ` ${formatAgo(world.now() - Date.parse(at))}`;
    screen.warn(
      `${dyno} ended${when} with data outside a volume, which new dynos do not get. To get it back: ${restoreCommand(id, app.name)}`,
    );
  }
}

/** Says nothing if the app cannot be restored. The destruction has succeeded either way. */
export async function offerRestore({ api, screen }: Context, app: string): Promise<void> {
  if (screen.isJson) return;
  const entries = await api.get('/kith/trash/apps').catch(() => []);
  const entry = entries.find(({ apps }) => apps.some(({ id }) => id === app));
  if (entry === undefined) return;
  const who = entry.may_restore ? '' : 'ask an admin to ';
  screen.note(`To undo this within a week, ${who}run \`kith apps:restore ${entry.name}\``);
}
