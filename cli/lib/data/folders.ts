import type { FolderResource } from '../../../src/api/data/folder.ts';
import { stateText } from '../../../src/lib/reports/folder-state.ts';
import type { Context } from '../line/context.ts';
import type { Screen } from '../print/screen.ts';

export type NewFolder = { readonly name: string; readonly path: string; readonly peers: readonly string[] };

export async function addFolder(
  { api, screen }: Pick<Context, 'api' | 'screen'>,
  folder: NewFolder,
): Promise<FolderResource> {
  const added = await api.post('/kith/folders', folder);
  for (const warning of added.warnings ?? []) screen.warn(warning);
  return added;
}

export function printFolders(screen: Screen, folders: readonly FolderResource[]): void {
  const rows = folders.flatMap(({ name, hosts, apps }) => {
    const users = apps.map((app) => app.name).join(', ');
    if (hosts.length === 0) return [[name, 'none', '', '', '', users]];
    return hosts.map(({ peer, path, file_system, mount_point, state }) => [
      name,
      peer.name,
      path,
      `${file_system} at ${mount_point}`,
      stateText(state).replace(/^is /, ''),
      users,
    ]);
  });
  screen.table(['Folder', 'Host', 'Path', 'On', 'State', 'Apps'], rows);
}
