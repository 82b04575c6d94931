import { folderVariableOf } from '../../../../../src/deploys/builds/layout/folder-buildpacks.ts';
import type { Layout } from '../../../../../src/ledger/apps/layout.ts';
import type { SourceApp, SourceSetting } from '../source.ts';

/** Optional, because the import's own build works without it. */
export function layoutSettings(body: Partial<Layout>): readonly SourceSetting[] {
  if (Object.values(body).every((value) => value === null || value.length === 0)) return [];
  return [
    {
      title: 'paths in the repository',
      method: 'patch',
      path: '/kith/apps/:app/layout',
      body,
      isOptional: true,
    },
  ];
}

/** A buildpack that runs before the move needs the root, so such an app keeps building as on Heroku. */
export function herokuLayout([first = '']: readonly string[], config: SourceApp['config']): Partial<Layout> {
  const folder = config[folderVariableOf(first) ?? ''];
  if (!folder) return {};
  return { folder, context: config['DEPENDENCIES'] ? 'root' : 'folder' };
}
