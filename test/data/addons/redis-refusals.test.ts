import { expect, test, vi } from 'vitest';
import { AgentRedisServers } from '../../../agent/data/databases/redis/agent-redis-servers.ts';
import { RedisServer } from '../../../agent/data/databases/redis/redis-server.ts';
import { DEFAULT_PLAN } from '../../../src/data/databases/redis/plans.ts';
import { PASSWORD_VAR, PROVIDER_VAR, SERVER_TYPE } from '../../../src/lib/databases/servers.ts';
import { addonId } from '../../ledger/addon-builders.ts';
import { REF, volumeStage } from '../volumes/volume-stage.ts';

test('refuses a Redis add-on if the first server is taken and no host has room for another', async () => {
  const { ledger, parts } = volumeStage();
  const first = {
    ...ledger.app(),
    config: new Map([PROVIDER_VAR, PASSWORD_VAR].map((key) => [key, { value: 'secret' }])),
    ports: new Map([[SERVER_TYPE, { number: 1 }]]),
  };
  using _ = vi.spyOn(RedisServer.prototype, 'whileAnswering').mockResolvedValue(false);
  const command = vi.fn();
  const facts = { peer: ledger.id, name: 'pi', capacity: { memoryMiB: 512 }, dynos: [{ size: 'Basic' }] };
  const servers = new AgentRedisServers({
    localPeer: {
      view: () => ({ ...ledger.view, apps: new Map([[REF.app, first]]) }),
      peers: () => [],
      open: (_owner: string, _key: string, value: string) => value,
      command,
    },
    survey: async () => [{ facts, hasPrograms: true }],
    addons: { serverApp: () => REF.app },
  } as never);
  const addon = { id: addonId(1), app: REF.app, plan: DEFAULT_PLAN, from: null } as never;
  await expect(servers.prepare(addon, {}, parts.closing)).rejects.toMatchObject({
    message: expect.stringMatching(/needs its own server.*pi has no room/),
    hint: expect.stringContaining('kith invite'),
  });
  expect(command).not.toHaveBeenCalled();
});
