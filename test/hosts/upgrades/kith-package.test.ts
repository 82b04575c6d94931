import { join } from 'node:path';
import { expect, test } from 'vitest';
import { openPackage } from '../../../cli/lib/hosts/upgrade/kith-package.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { packFiles } from './packages.ts';

test('a package from `npm pack` is accepted, and still needs its dependencies', async () => {
  await using dir = await tempDir('kith-package-');
  const manifest = JSON.stringify({ version: '1.0.0', bin: { 'git-remote-kith': 'cli/git-remote-kith' } });
  const file = packFiles(dir.path, {
    'package.json': manifest,
    'dist/package.json': manifest,
    'dist/agent/main.js': '',
    'dist/agent/router/main.js': '',
    'dist/buildpacks/none': '',
  });
  const opened = await openPackage(file, join(dir.path, 'home'));
  expect(opened).toMatchObject({ version: '1.0.0', hasDependencies: false });
});
