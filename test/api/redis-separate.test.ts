import { expect, test, vi } from 'vitest';
import { AgentRedisServers } from '../../agent/data/databases/redis/agent-redis-servers.ts';
import { findAddonById } from '../../src/ledger/addons/attachments.ts';
import type { Command } from '../../src/ledger/command.ts';
import { eventually } from '../helpers/eventually.ts';
import { addonId, createAddon, settleAddon } from '../ledger/addon-builders.ts';
import { startApi } from './harness.ts';

test('separating a Redis add-on waits until its rotation has ended', async () => {
  await using api = await startApi();
  const { localPeer } = api;
  const ref = { app: await api.deployedApp('blog'), addon: addonId(1) };
  const run = (command: object) =>
    localPeer.command({ ...command, ...ref } as Command, { user: 'ann@example.com', request: null });
  for (const command of [createAddon(), settleAddon(1, 'provisioned'), { type: 'addon.rotate' }])
    await run(command);
  using _ = vi.spyOn(AgentRedisServers.prototype, 'describe').mockReturnValue({ state: 'shared' } as never);
  using separate = vi.spyOn(AgentRedisServers.prototype, 'separate').mockResolvedValue();
  const when = vi.spyOn(localPeer, 'when');
  const answer = api.call('POST', `/kith/addons/${ref.addon}/actions/separate`);
  await eventually(() => when.mock.calls.length > 0);
  const rotation = findAddonById(localPeer.view(), ref.addon)?.rotation?.id;
  await run({ type: 'addon.rotated', rotation, stage: 'ended', config: {} });
  expect(await answer).toMatchObject({ status: 200 });
  expect(separate.mock.calls.map(([addon]) => addon.rotation)).toEqual([null]);
});
