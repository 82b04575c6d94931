import { privilegesOf } from '../../../../src/ledger/containers/privileges.ts';
import { literal } from './compose-text.ts';
import type { ExportedApp } from './read-app.ts';

type Source = Pick<ExportedApp, 'containers' | 'folders'>;

/** The long syntax makes Compose fail without the folder, instead of creating an empty one. */
export function folderMounts(app: Source, type: string): readonly object[] {
  const container = app.containers.find((each) => each.type === type);
  return privilegesOf(container, 'folder').map(({ name, path, readonly }) => ({
    type: 'bind',
    source: literal(pathOf(app, name)),
    target: literal(path),
    read_only: readonly,
    bind: { create_host_path: false },
  }));
}

export function folderPaths(app: Source): readonly string[] {
  const mounts = app.containers.flatMap((container) => privilegesOf(container, 'folder'));
  return [...new Set(mounts.map(({ name }) => pathOf(app, name)))];
}

function pathOf({ folders = [] }: Source, name: string): string {
  return folders.find((folder) => folder.name === name)?.hosts[0]?.path ?? `/mnt/${name}`;
}
