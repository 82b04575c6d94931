import { spawn } from 'node:child_process';
import { symlink } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, test, vi } from 'vitest';
import { NO_LAYOUT, type Layout } from '../../../../src/ledger/apps/layout.ts';
import { inDyno } from '../../buildpacks/in-dyno.ts';
import { tempDir } from '../../../helpers/temp-dir.ts';
import { openBuildPeer, tarFolder, writeFiles, type Files } from '../build-peer.ts';

vi.setConfig({ testTimeout: 480_000 });

/** Returns what the web process prints, or the output of a failed build. */
async function run(layout: Partial<Layout>, source: Files | Readable): Promise<string> {
  await using peer = await openBuildPeer();
  const app = peer.localPeer.createApp('shop', { layout: { ...NO_LAYOUT, ...layout } });
  const { outcome, output } = await peer.build(app, source);
  if (outcome.status === 'failed') return output;
  const web = peer.localPeer.current(app.id).slug?.processTypes['web'] ?? '';
  return await text(spawn(...inDyno(await peer.slug(app), web, {})).stdout!);
}

test('names the folder that has an app, and the command', async () => {
  expect(await run({}, { 'api/Procfile': 'web: ls', README: '' })).toContain(
    '`kith builds:set folder=api -a shop`',
  );
});

test.each(['', 'wrapper/'])('builds the only folder of an archive with the prefix "%s"', async (top) => {
  expect(await run({ folder: 'api' }, { [`${top}api/Procfile`]: 'web: ls', [`${top}api/api/x`]: '' })).toBe(
    'Procfile\napi\n',
  );
});

test.each<[Partial<Layout>, string]>([
  [{ folder: 'my api' }, 'own shared'],
  [{ folder: 'my api', context: 'folder' }, "leads out of the app's folder"],
  [{ folder: 'link' }, 'uses the symbolic link "link"'],
  [{ folder: 'gone' }, '"gone" is not in this source'],
  [{ folder: 'words' }, 'is not a folder'],
])('with %o, a repository with links says "%s"', async (layout, said) => {
  await using dir = await tempDir();
  await writeFiles(dir.path, {
    'my api/Procfile': 'web: echo $WHO $(cat ~/words)',
    'my api/.profile': 'export WHO=own',
    '.profile': 'export WHO=root',
    '.slugignore': 'my api',
    words: 'shared',
  });
  await symlink('../words', join(dir.path, 'my api/words'));
  await symlink('my api', join(dir.path, 'link'));
  expect(await run(layout, await tarFolder(dir.path))).toContain(said);
});

test.each<[string, Partial<Layout>, string, string]>([
  ['into its folder', { context: 'root' }, '/app/data', '/app/api/data'],
  ['out of its folder', { context: 'folder' }, '/app/api/data', '/app/data'],
  ['to another folder', { folder: 'shop', context: 'root' }, '/app/api/data', '/app/shop/data'],
])('a build that moves the app %s fails until its volume follows', async (_, changes, before, after) => {
  await using peer = await openBuildPeer();
  const files = { 'api/Procfile': 'web: ls', 'shop/Procfile': 'web: pwd', '.cache/x': '' };
  const context = before === '/app/data' ? 'folder' : 'root';
  const volumes = new Map();
  const mountAt = (path: string) => volumes.set('v', { name: 'data', mount: { type: 'web', path } });
  const layout: Layout = { ...NO_LAYOUT, folder: 'api', context };
  const app = peer.localPeer.createApp('shop', { layout, volumes });
  mountAt(before);
  expect((await peer.build(app, files)).output).toContain('Released');
  const { id } = peer.localPeer.current(app.id);
  Object.assign(layout, changes);
  expect((await peer.build(app, files)).output).toContain(`\`kith volumes:mount data web:${after} -a shop\``);
  expect(peer.localPeer.current(app.id).id).toBe(id);
  mountAt(after);
  expect((await peer.build(app, files)).output).toContain('Released');
});

test('builds a package of an npm workspace after those that it needs', async () => {
  const files = {
    'package.json': '{"workspaces":["p/*"],"scripts":{"build":"false"}}',
    'p/web/package.json': '{"name":"web","dependencies":{"lib":"*"}}',
    'p/web/Procfile': `web: node -p 'require("lib")'`,
    'p/lib/package.json':
      '{"name":"lib","version":"1.0.0","scripts":{"build":"echo module.exports=42 >index.js"}}',
    'p/other/package.json': '{"name":"other","scripts":{"build":"false"}}',
  };
  expect(await run({ folder: 'p/web' }, files)).toBe('42\n');
});
