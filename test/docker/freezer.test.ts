// @module-tag docker
import { execFileSync } from 'node:child_process';
import { chmodSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { LABEL } from '../../agent/dynos/runtimes/docker/labels.ts';
import { STACK_IMAGE } from '../../src/api/stack.ts';
import { COUNTER, expectStill, untilCounting } from '../contract/freezer.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { AGENT, freezeBy } from '../dynos/runtimes/freeze-by.ts';

test.for([
  { who: 'the installed service', capability: 'dac_override', state: 'running' },
  // This capability only lets the agent read the checkout.
  { who: 'a member of the docker group', capability: 'dac_read_search', state: 'paused' },
])('$who pauses a container and sees its mapped files', async ({ capability, state }) => {
  await using dir = await tempDir();
  chmodSync(dir.path, 0o777);
  const file = join(dir.path, 'count');
  const docker = (...args: string[]) => execFileSync('docker', args, { encoding: 'utf8' }).trim();
  const flags = ['-d', '--pull=never', '--network=none', '--user=1234', `--volume=${dir.path}:/data`];
  const id = docker('run', ...flags, STACK_IMAGE, 'python3', '-c', COUNTER, '/data/count');
  onTestFinished(() => void docker('rm', '-f', id));
  await untilCounting(file);
  const { gid } = statSync(process.env['DOCKER_HOST']?.replace('unix://', '') ?? '/var/run/docker.sock');
  const user = `setpriv --reuid=65534 --regid=65534 --groups=${gid} --inh-caps=+${capability} --ambient-caps=+${capability}`;
  const { agent, mapped } = await freezeBy([...user.split(' '), ...AGENT, id], 600_000);
  expect(mapped).toBe(String(statSync(file).ino));
  expect(docker('inspect', '--format={{.State.Status}}', id)).toBe(state);
  // Only the lab under qemu has AppArmor, so this checks what the helper asks for.
  const helpers = docker('ps', '--quiet', `--filter=label=${LABEL.peer}=${id}`);
  expect(docker('inspect', '--format={{.HostConfig.SecurityOpt}}', helpers)).toContain('apparmor=unconfined');
  await expectStill(file);
  agent.kill('SIGKILL');
  await untilCounting(file);
});
