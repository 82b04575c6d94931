import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { runKith } from './run-kith.ts';

const ANSWERS: Readonly<Record<string, object>> = {
  '/kith/cluster': { name: 'home', safeguards: { 'private-names': false }, rehearsal: false },
  '/kith/upgrade/steps': { steps: [], sites: [] },
};

/** Like 0.24.0, it accepts and ignores the fields that it does not know. */
async function previousAgent() {
  const methods: string[] = [];
  const server = createServer(({ method = '', url = '' }, response) => {
    methods.push(method);
    response.setHeader('content-type', 'application/json').end(JSON.stringify(ANSWERS[url] ?? []));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const env = { KITH_HOST: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, KITH_TOKEN: 'any' };
  return { methods, kith: (line: string) => runKith(line.split(' '), { env }) };
}

test('delete-old-backups=off fails at an agent that would go on deleting', async () => {
  const { kith, methods } = await previousAgent();
  const stderr = expect.stringContaining('would go on deleting');
  expect(await kith('cluster:set delete-old-backups=off')).toMatchObject({ status: 1, stderr });
  expect(methods).not.toContain('PATCH');
});

test('upgrade:finish reads there too that a setting was turned off', async () => {
  const { kith } = await previousAgent();
  const { stderr } = await kith('upgrade:finish private-names --confirm upgrade');
  expect(stderr).toContain('private-names was turned off');
});

test('a step that it does not know does not count as done', async () => {
  const { kith } = await previousAgent();
  const stderr = expect.stringContaining('does not know the step close-ports');
  expect(await kith('upgrade:finish close-ports --confirm upgrade')).toMatchObject({ status: 1, stderr });
});
