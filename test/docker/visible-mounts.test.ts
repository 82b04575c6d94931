// @module-tag docker
import { expect, test } from 'vitest';
import { createWithVisible } from '../../agent/deploys/builds/sandbox/visible-mounts.ts';
import { findEngine } from '../../agent/lib/docker/engine.ts';
import { STACK_IMAGE } from '../../src/api/stack.ts';

async function mount(paths: readonly string[]) {
  const docker = (await findEngine())!;
  const Mounts = paths.map((path) => ({ Type: 'bind' as const, Source: path, Target: path, ReadOnly: true }));
  const container = await docker.createContainer({
    Image: STACK_IMAGE,
    Cmd: ['true'],
    HostConfig: { Mounts },
  });
  await container.remove();
  return paths;
}

test('leaves out optional paths that the Engine cannot see', async () => {
  expect(await createWithVisible(['/no/such', '/usr/share', '/no/such file'], mount)).toEqual(['/usr/share']);
});

test('fails if the Engine cannot see a required path', async () => {
  const created = createWithVisible(['/usr/share'], (paths) => mount([...paths, '/no/such']));
  await expect(created).rejects.toThrow('/no/such');
});
