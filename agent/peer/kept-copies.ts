import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Problem } from '../../src/examination.ts';
import type { View } from '../../src/ledger/view.ts';
import { takeoverOf } from '../../src/api/survival/takeover.ts';
import { ownedVolumes } from '../../src/api/data/volume.ts';
import { serverKind } from '../../src/databases/servers.ts';
import { appOfKept, keptFolders, type KeptFolder } from '../lib/files/kept-folders.ts';

/** A peer may report 100 problems in all. */
const COPIES_MAX = 10;

/** Reports the copies that were set aside on this host, until the user deletes them. */
export async function keptCopies(
  dataDir: string,
  host: string,
  view: Pick<View, 'apps'>,
): Promise<readonly Problem[]> {
  return (await keptFolders(dataDir)).slice(0, COPIES_MAX).map((folder) => {
    const app = appOfKept(view, folder);
    const isMirrored =
      app?.volumes.values().some(({ id, mirror }) => mirror && folder.path.includes(id)) === true;
    return {
      id: isMirrored ? 'volume_copy_kept' : 'database_copy_kept',
      severity: 'warning',
      message: `"${host}" keeps an earlier copy of the data of ${app ? `"${app.name}"` : 'a volume'}. It may have writes that the current copy lacks: ${folder.path}`,
      hint: `${howToRead(view, folder)}. To delete it: \`kith kept:destroy ${folder.id}\``,
    };
  });
}

function howToRead({ apps }: Pick<View, 'apps'>, { id, engine }: KeptFolder): string {
  for (const { name, addons } of apps.values()) {
    const [oldest] = [...addons.values()]
      .filter(({ service, state }) => state === 'provisioned' && serverKind(service)?.engine === engine)
      .sort((a, b) => a.createdAt - b.createdAt);
    if (oldest !== undefined)
      return `Open each app's part as a new database, for example with \`kith kept:open ${id} ${oldest.name} -a ${name}\``;
  }
  return 'Copy what you need from that folder';
}

/** Reports the files that this host had when a mirror took over, until the volume moves again. `keptCopies` goes on. */
export async function laterWrites(dataDir: string, host: string, view: View): Promise<readonly Problem[]> {
  const trash = join(dataDir, 'volumes', '.trash');
  // Older agents put such files in the trash.
  const trashed = (await readdir(trash).catch((): string[] => [])).map((name) => join(trash, name));
  const paths = [...(await keptFolders(dataDir)).map(({ path }) => path), ...trashed];
  const problems = ownedVolumes(view).flatMap((owned): readonly Problem[] => {
    const found = takeoverOf(view, owned);
    if (found === null) return [];
    const path = paths.find((each) => each.endsWith(`-${owned.volume.id}.${found.from.copy}`));
    if (path === undefined) return [];
    const hint = `Copy what you need from ${path} on "${host}"${trashed.includes(path) ? '. Kith deletes that folder after a week' : ''}`;
    return [{ id: 'volume_taken_over', severity: 'info', message: `${found.title}. ${found.loss}`, hint }];
  });
  return problems.slice(0, COPIES_MAX);
}
