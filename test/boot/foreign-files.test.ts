import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { explainDenied } from '../../agent/deploys/lib/foreign-files.ts';
import { tempDir } from '../helpers/temp-dir.ts';

test('a permission error in the data directory names the owner and the command that fixes it', async () => {
  await using dir = await tempDir();
  await mkdir(join(dir.path, 'store'));
  await writeFile(join(dir.path, 'store', 'CURRENT'), '');
  const owner = process.getuid?.() ?? 0;
  const denied = new Error('Cannot open', { cause: Object.assign(new Error('no'), { code: 'EACCES' }) });
  const found = await explainDenied(dir.path, owner + 1, denied);
  expect(found?.message).toContain(`belongs to user ${owner}, and this agent runs as user ${owner + 1}`);
  expect(found?.hint).toContain(`find ${dir.path} -uid ${owner} -exec chown -h ${owner + 1} {} +`);
  expect(await explainDenied(dir.path, owner, denied)).toBeNull();
  expect(await explainDenied(dir.path, owner + 1, new Error('The port is taken'))).toBeNull();
});
