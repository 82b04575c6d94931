import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { examineHost, sandboxHint } from '../../agent/peer/examine-host.ts';
import { openSandbox } from '../../agent/dynos/runtimes/process/sandbox.ts';
import type { Runtime } from '../../src/interfaces/runtime.ts';

const runtime = { kind: 'process', isolation: 'bubblewrap: own files' } as Runtime;

test('finds no problems on a healthy host', async () => {
  expect(await examineHost({ name: 'attic', runtime })).toEqual([]);
});

test.each([
  { MemoryLimit: false, ids: ['no_memory_limits'] },
  { MemoryLimit: true, ids: [] },
])('reports $ids if Docker says that MemoryLimit is $MemoryLimit', async ({ MemoryLimit, ids }) => {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'kith-examine-'));
  const socket = join(dir.path, 'docker.sock');
  await using engine = createServer((_, response) => response.end(JSON.stringify({ MemoryLimit })));
  await once(engine.listen(socket), 'listening');
  vi.stubEnv('DOCKER_HOST', `unix://${socket}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  // On a busy host, loading the client could use up the check's time limit.
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const host = { name: 'attic', runtime: { kind: 'docker' } as Runtime };
  expect((await examineHost(host)).map(({ id }) => id)).toEqual(ids);
});

test('reports each check that fails, with its reason', async () => {
  vi.stubEnv('DOCKER_HOST', 'unix:///nowhere/docker.sock');
  onTestFinished(() => void vi.unstubAllEnvs());
  const failing: Runtime = {
    ...runtime,
    kind: 'docker',
    examine: () => Promise.reject(new Error('no rules')),
  };
  const found = await examineHost({ name: 'attic', runtime: failing });
  expect(found.map(({ message }) => message)).toEqual([
    expect.stringMatching(/^Cannot check Docker's limits on "attic": .*nothing is listening/),
    'Cannot check the runtime on "attic": no rules',
  ]);
});

test('reports a process runtime that has no sandbox', async () => {
  const { kind } = await openSandbox('off', '/nowhere', false, pino({ enabled: false }));
  const host = {
    name: 'attic',
    runtime: { kind: 'process', lacksNamespaces: kind === 'none' } as Runtime,
  };
  expect(await examineHost(host)).toMatchObject([{ id: 'no_sandbox', severity: 'warning' }]);
});

test('the sandbox hint lists every missing step', () => {
  const both = sandboxHint('attic', { isInstalled: false, isForbidden: true });
  expect(both).toContain('apt install bubblewrap && sudo apt install apparmor-profiles');
  expect(sandboxHint('attic', { isInstalled: true, isForbidden: true })).not.toContain('install bubblewrap');
  expect(sandboxHint('attic', { isInstalled: false, isForbidden: false })).toBe(
    'On "attic": sudo apt install bubblewrap; then restart the agent',
  );
  expect(sandboxHint('attic', { isInstalled: true, isForbidden: false })).toContain(
    'Bubblewrap is installed',
  );
});
