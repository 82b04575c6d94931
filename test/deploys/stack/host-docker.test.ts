import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { AgentContext } from '../../../agent/boot/context.ts';
import { openHostDocker } from '../../../agent/boot/stacks/host-docker.ts';
import type { HostStacks } from '../../../agent/boot/stacks/host-stacks.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

test('reports a missing Engine as a fault only on a host that has used Docker', async () => {
  await using dir = await tempDir();
  vi.stubEnv('DOCKER_HOST', `unix://${dir.path}/absent.sock`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const context = {
    dir,
    config: { runtime: 'auto' },
    log: pino({ level: 'silent' }),
  } as unknown as AgentContext;
  const stateAtStart = async () =>
    (await openHostDocker(context, 'process', null, {} as HostStacks)).fact().state;
  expect(await stateAtStart()).toBe('absent');
  mkdirSync(join(dir.path, 'docker'));
  expect(await stateAtStart()).toBe('broken');
});
