import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { BUNDLED_BUILDPACKS } from '../../../src/deploys/builds/buildpack-choice.ts';
import { bundledOrder } from '../../../src/deploys/builds/bundled-order.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

test.each(BUNDLED_BUILDPACKS)('asks the %s buildpack about every file that it detects', async (name) => {
  await using dir = await tempDir('kith-order-');
  const detect = join(import.meta.dirname, '../../../buildpacks', name, 'bin/detect');
  const words = new Set(readFileSync(detect, 'utf8').match(/(?:public\/)?[A-Za-z][\w.]*\w/g));
  const detected = [...words].filter((file, index) => {
    const app = join(dir.path, String(index));
    mkdirSync(dirname(join(app, file)), { recursive: true });
    writeFileSync(join(app, file), '');
    return spawnSync(detect, [app]).status === 0;
  });
  expect(detected).not.toEqual([]);
  for (const file of detected) expect(bundledOrder([file.replace(/\/.*/, '')]).ask, file).toContain(name);
});

test('starts no sandbox for the buildpacks whose files an app lacks', () => {
  expect(bundledOrder(['Procfile', 'serve']).ask).toEqual(['deno', 'procfile']);
});
