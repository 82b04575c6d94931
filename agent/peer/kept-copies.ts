import { serverKind } from '../../src/lib/databases/engines.ts';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { View } from '../../src/ledger/view.ts';
import { takeoverOf } from '../../src/api/survival/takeover.ts';
import { ownedVolumes } from '../../src/api/data/volume.ts';
import { isMarkedExtra, PROVIDER_VAR } from '../../src/lib/databases/servers.ts';
import { appOfKept, lostMsOfKept } from '../../src/api/data/kept-copy.ts';
import { keptFolders, type LocalCopy } from '../lib/files/disk-copies.ts';
import type { Given, Problem } from '../../src/monitoring/problems/problem-types.ts';
import { problem } from '../../src/monitoring/problems/problem.ts';
import { extraServerOf } from '../../src/data/databases/redis/extra-servers.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';

/** A peer may report 100 problems in all. */
const COPIES_MAX = 10;

/** Reports the copies that were set aside on this host, until the user deletes them. */
export async function keptCopies(
  dataDir: string,
  host: string,
  view: Pick<View, 'apps' | 'timeline'>,
): Promise<readonly Problem[]> {
  return (await keptFolders(dataDir)).slice(0, COPIES_MAX).map((folder) => {
    const app = appOfKept(view, folder);
    const isMirrored =
      app?.volumes.values().some(({ id, mirror }) => mirror && folder.path.includes(id)) === true;
    const hasFiles = isMirrored || app?.config.has(PROVIDER_VAR) === false;
    const lostMs = lostMsOfKept(view, folder);
    const given = { ...folder, host, lostMs, app: app?.name, database: databaseFor(view, folder, app) };
    return problem(hasFiles ? 'volume_copy_kept' : 'database_copy_kept', given);
  });
}

/** A database that the hint can use as its example. */
function databaseFor(
  { apps }: Pick<View, 'apps'>,
  { engine }: LocalCopy,
  server: App | undefined,
): Given<'app' | 'name'> | null {
  const extra = server !== undefined && isMarkedExtra(server) ? server.id : undefined;
  for (const { name, addons } of apps.values()) {
    const [oldest] = [...addons.values()]
      .filter(({ service, state }) => state === 'provisioned' && serverKind(service)?.engine === engine)
      .filter(({ id }) => extraServerOf({ apps }, id)?.id === extra)
      .sort((a, b) => a.createdAt - b.createdAt);
    if (oldest !== undefined) return { app: name, name: oldest.name };
  }
  return null;
}

/** Reports the files that this host had when a mirror took over, until the volume moves again. `keptCopies` goes on. */
export async function laterWrites(dataDir: string, host: string, view: View): Promise<readonly Problem[]> {
  const trash = join(dataDir, 'volumes', '.trash');
  // Older agents put such files in the trash.
  const trashed = (await readdir(trash).catch((): string[] => [])).map((name) => join(trash, name));
  const folders = [...(await keptFolders(dataDir)), ...trashed.map((path) => ({ path, id: null }))];
  const problems = ownedVolumes(view).flatMap((owned): readonly Problem[] => {
    const found = takeoverOf(view, owned);
    if (found === null) return [];
    const folder = folders.find(({ path }) => path.endsWith(`-${owned.volume.id}.${found.from.copy}`));
    if (folder === undefined) return [];
    const kept = { host, path: folder.path, id: folder.id };
    const given = { id: owned.volume.id, app: owned.app.name, takeover: found, isUnlisted: false, kept };
    return [problem('volume_taken_over', given)];
  });
  return problems.slice(0, COPIES_MAX);
}
