import { expect, test } from 'vitest';
import { runKith } from './run-kith.ts';
import { StubApi } from './stub-api.ts';

// The commands that no test of a cluster runs with --json.
test.for([
  {
    args: ['builds:cancel', 'b1', '-a', 'blog'],
    api: { 'DELETE /apps/blog/builds/b1': { id: 'b1' } },
    prints: { id: 'b1' },
  },
  {
    args: ['certs:auto:enable', '-a', 'blog'],
    api: { 'POST /apps/blog/acm': { acm: true }, 'GET /apps/blog/domains': [] },
    prints: { acm: true, domains: [] },
  },
  {
    args: ['stack:import', import.meta.filename],
    api: { 'PUT /kith/stacks/auto': { stacks: [], hosts: [] } },
    prints: { stacks: [], hosts: [] },
  },
])('$args.0 --json prints only JSON', async ({ args, api, prints }) => {
  await using stub = await StubApi.start();
  for (const [route, body] of Object.entries(api))
    stub.on(route, (_request, response) => void response.end(JSON.stringify(body)));
  const ran = await runKith([...args, '--json'], { env: { KITH_HOST: stub.host, KITH_TOKEN: 'token' } });
  expect(ran.status, ran.stderr).toBe(0);
  expect(JSON.parse(ran.stdout)).toEqual(prints);
});
