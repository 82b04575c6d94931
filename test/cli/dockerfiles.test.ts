import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { recursiveBuilds, singleBuild } from '../../cli/lib/deploys/registry/dockerfiles.ts';
import { tempDir } from '../helpers/temp-dir.ts';

test('finds the nearest Dockerfile of each type, and rejects missing or ambiguous ones', async () => {
  await using dir = await tempDir('kith-dockerfiles-');
  const add = (file: string): void => {
    mkdirSync(dirname(join(dir.path, file)), { recursive: true });
    writeFileSync(join(dir.path, file), '');
  };
  [
    'Dockerfile.web',
    'Dockerfile.dockerignore',
    'a/Dockerfile.web',
    'a/Dockerfile.worker',
    'a/node_modules/x/Dockerfile.test',
  ].forEach(add);
  expect(recursiveBuilds(dir.path, []).map(({ dockerfile }) => dockerfile)).toEqual([
    'Dockerfile.web',
    'a/Dockerfile.worker',
  ]);
  add('b/Dockerfile.worker');
  expect(() => recursiveBuilds(dir.path, ['worker'])).toThrow('Both a/Dockerfile.worker and b/');
  expect(() => recursiveBuilds(dir.path, ['clock'])).toThrow('no Dockerfile.clock');
  expect(() => singleBuild(dir.path, ['web'])).toThrow('no Dockerfile');
  expect(() => singleBuild(dir.path, ['Web'])).toThrow('Expected TYPE');
});
