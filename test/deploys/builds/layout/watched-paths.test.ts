import { expect, test } from 'vitest';
import { ancestorsOf, parseRepositoryPath } from '../../../../src/deploys/builds/layout/paths.ts';
import type { EntryKind, SourceTree } from '../../../../src/deploys/builds/layout/source-tree.ts';
import { skipMarkIn, watchedPaths } from '../../../../src/deploys/builds/layout/watched-paths.ts';
import { NO_LAYOUT, type Layout } from '../../../../src/ledger/apps/layout.ts';
import type { Files } from '../build-peer.ts';

function treeOf(files: Files): SourceTree {
  const entries = new Map<string, EntryKind>();
  for (const path of Object.keys(files)) {
    entries.set(path, 'file');
    for (const folder of ancestorsOf(path).slice(0, -1)) entries.set(folder, 'folder');
  }
  return { entries, read: async (path) => files[path] ?? '' };
}

const packages = {
  'a/web/package.json': '{"dependencies":{"ui":"*"}}',
  'a/ui/package.json': '{"name":"ui","devDependencies":{"alias":"workspace:@x/lib@*"}}',
  'a/lib/package.json': '{"name":"@x/lib","dependencies":{"ui":"*"}}',
  'a/other/package.json': '{"name":"other"}',
};
const pom = (...names: string[]) =>
  `<parent><artifactId>top</artifactId></parent>${names.map((name) => `<artifactId>${name}</artifactId>`).join('')}`;
const locked = (name: string) => `[[package]]\nname = "${name}"\nsource = { editable = "a/${name}" }\n`;

test.each<[string, Files, Partial<Layout>?]>([
  ['npm workspaces', { ...packages, 'package.json': '{"workspaces":["./a/*/"]}' }],
  ['Yarn workspaces', { ...packages, 'package.json': '{"workspaces":{"packages":["{a,b}/*"]}}' }],
  [
    'pnpm workspaces',
    { ...packages, 'pnpm-workspace.yaml': 'packages: ["a/**"]', 'a/web/Dockerfile': 'COPY . .' },
  ],
  [
    'Deno workspaces',
    {
      'deno.jsonc': '{"workspace":["./a/*"],}',
      'a/web/deno.json': '{}',
      'a/lib/deno.json': '{"name":"@x/lib"}',
    },
  ],
  [
    'go.work',
    {
      'go.work': 'use (\n./a/web\n./a/lib\n./a/other\n)',
      'a/web/go.mod': 'module x/web',
      'a/web/main.go': 'import "x/lib/y"',
      'a/lib/go.mod': 'module x/lib',
      'a/other/go.mod': 'module x/other',
    },
  ],
  [
    'uv.lock',
    { 'uv.lock': `${locked('lib')}${locked('other')}${locked('web')}dependencies = [{ name = "lib" }]` },
  ],
  [
    'Maven modules',
    {
      'pom.xml':
        '<artifactId>top</artifactId><module>a/web</module><module>a/lib</module><module>a/other</module>',
      'a/web/pom.xml': pom('web', 'lib'),
      'a/lib/pom.xml': pom('lib'),
      'a/other/pom.xml': pom('other'),
    },
  ],
  [
    'Gradle projects',
    {
      'settings.gradle': '',
      'a/web/build.gradle': "api project(':a:lib')",
      'a/lib/build.gradle': '',
      'a/other/build.gradle': '',
    },
  ],
  [
    'workspaces that npm listed on Windows',
    { ...packages, 'package.json': JSON.stringify({ workspaces: ['a\\web', 'a\\ui', 'a\\lib'] }) },
  ],
  [
    'a package without a name',
    {
      'package.json': '{"workspaces":["a/*"]}',
      'a/web/package.json': '{"dependencies":{"lib":"*"}}',
      'a/lib/package.json': '{}',
    },
  ],
  [
    "pnpm's relative paths",
    {
      ...packages,
      'pnpm-workspace.yaml': 'packages:\r\n  - a/*\r\n',
      'a/web/package.json': '{"dependencies":{"x":"workspace:../ui"}}',
    },
  ],
  [
    "the root's dependencies",
    {
      ...packages,
      'package.json': '{"workspaces":["a/*"],"dependencies":{"ui":"*"}}',
      'a/web/package.json': '{}',
    },
  ],
  [
    "Deno's shared imports",
    { 'deno.json': '{"workspace":["a/web"],"imports":{"lib/":"./a/lib/"}}', 'a/web/deno.json': '{}' },
  ],
  [
    'a package for both Deno and Node',
    { ...packages, 'deno.json': '{"workspace":["a/web","a/lib"]}', 'a/lib/deno.json': '{}' },
  ],
  [
    'a Maven import, with comments and backslashes',
    {
      'pom.xml': '<artifactId>top</artifactId><module>a\\web</module><module>a\\lib</module>',
      'a/web/pom.xml': `${pom('web')}<dependencyManagement><artifactId>lib</artifactId><scope>import</scope></dependencyManagement>`,
      'a/lib/pom.xml': `<!--\r\n${pom('old')} -->${pom('lib')}`,
    },
  ],
  ['an included Gradle build', { 'settings.gradle.kts': 'includeBuild("a/lib")', 'a/web/build.gradle': '' }],
  ['a Windows path', { 'a/web/package.json': JSON.stringify({ dependencies: { lib: 'file:..\\lib' } }) }],
  ['a relative path', { 'a/web/Gemfile': "gem 'lib', path: '../lib'\n# ../other" }],
  ['a Dockerfile', { 'a/web/Dockerfile': 'COPY --link a/web \\\r\n a/lib /app/\nCOPY --from=x a/other /' }],
  ['the setting', {}, { watch: ['a', '!a/other', '!a/web2'] }],
  ['the setting without a folder', {}, { folder: null, watch: ['a/web', '*/lib'] }],
])('watches only the app and the library that it uses through %s', async (_, files, layout) => {
  const changed = { 'a/web/x': '', 'a/lib/x': '', 'a/other/x': '', 'a/web2/x': '', README: '' };
  const isWatched = await watchedPaths(treeOf({ ...changed, ...files }), {
    ...NO_LAYOUT,
    folder: 'a/web',
    ...layout,
  });
  expect(Object.keys(changed).filter(isWatched)).toEqual(['a/web/x', 'a/lib/x']);
});

test("watches the root's lockfile only for members of the workspace", async () => {
  const tree = treeOf({ ...packages, 'package.json': '{"workspaces":["a/*","!a/other"]}' });
  expect((await watchedPaths(tree, { ...NO_LAYOUT, folder: 'a/web' }))('yarn.lock')).toBe(true);
  expect((await watchedPaths(tree, { ...NO_LAYOUT, folder: 'a/other' }))('yarn.lock')).toBe(false);
});

test('reads the usual marks that skip a commit', () => {
  for (const mark of ['[skip ci]', '[CI SKIP]', '[no ci]', '[skip-ci]', '[skip actions]', 'skip-checks:true'])
    expect(skipMarkIn(`Fix\n\n${mark}`)).toBe(mark);
  expect(skipMarkIn('Never skip ci [ci] [skip tests]')).toBe(null);
});

test('normalizes paths, and rejects those outside the repository', () => {
  expect(parseRepositoryPath('folder', '/./a//web/')).toBe('a/web');
  for (const path of ['../a', ' ..', 'a/../..', 'a\\web', 'C:/a', 'a\nb'])
    expect(() => parseRepositoryPath('folder', path)).toThrow('Invalid folder');
});
