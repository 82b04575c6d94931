import { expect, test } from 'vitest';
import { awaitStacks } from '../../cli/lib/deploys/host-runtimes.ts';

test('the wait for a stack includes a host that is restarting', async () => {
  const looks = [
    [{ name: 'birch', state: 'pending', message: '' }],
    [],
    [{ name: 'birch', state: 'settled' }],
  ];
  const api = { get: async () => ({ hosts: looks.shift() }) };
  const { hosts } = await awaitStacks(api as never, { note: () => {} } as never);
  expect(hosts).toEqual([{ name: 'birch', state: 'settled' }]);
});
