import { expect, test } from 'vitest';
import { as, letIn, tokenFor } from './callers.ts';
import { startApi } from './harness.ts';

const WORKER = '/kith/apps/blog/formation/worker';

test('only an admin with a global token gives dynos a device', async () => {
  await using api = await startApi();
  const member = as(api, tokenFor(api, 'bob@example.com', { role: 'member' }));
  const limited = as(api, tokenFor(api, 'ann@example.com', { scopes: ['write'] }));
  letIn(api, await api.deployedApp(), 'bob@example.com', ['operate']);
  const pin = { peer: '~', devices: ['/dev/ttyUSB0'] };
  for (const call of [member, limited]) {
    expect((await call('PUT', `${WORKER}/pin`, { peer: '~' })).status).toBe(200);
    expect((await call('PUT', `${WORKER}/pin`, pin)).status).toBe(403);
  }
  expect((await api.call('PUT', `${WORKER}/pin`, pin)).status).toBe(200);
});
