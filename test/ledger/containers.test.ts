import { expect, test } from 'vitest';
import type { ProcessType } from '../../src/ids.ts';
import { generationOf } from '../../src/ledger/apps/generation.ts';
import { containerRulesOf } from '../../src/ledger/containers/container-of.ts';
import type { ContainerCommand } from '../../src/ledger/containers/container-types.ts';
import type { SlugRef } from '../../src/ledger/releases/release-types.ts';
import { appId, clusterWithApp, deploy, sync, WEB, type TestPeer } from './builders.ts';

const IMAGE = { format: 'image', processTypes: { web: 'a', worker: 'b' } } as unknown as SlugRef;
const twoPeers = () => clusterWithApp(2) as [TestPeer, TestPeer];

function update(change: Partial<ContainerCommand>): ContainerCommand {
  return { type: 'container.update', app: appId(1), process: WEB, settings: {}, files: {}, ...change };
}

test('a concurrent change of settings does not restore a revoked permission', () => {
  const [a, b] = twoPeers();
  a.run(update({ mayBeRoot: true }));
  sync(a, b);
  a.run(update({ mayBeRoot: false }));
  b.run(update({ settings: { port: 80 } }));
  sync(a, b);
  expect(a.app().containers.get(WEB)).toMatchObject({ mayBeRoot: false, settings: { port: 80 } });
  expect(b.app().containers).toEqual(a.app().containers);
});

test('container settings do not replace the dynos of a slug', () => {
  const [a] = twoPeers();
  a.run(deploy('one'));
  const before = generationOf(a.app(), WEB, 1);
  a.run(update({ settings: { port: 80 } }));
  expect(generationOf(a.app(), WEB, 1)).toBe(before);
});

test('one-off dynos inherit the settings of web, but other process types do not', () => {
  const [a] = twoPeers();
  a.run(update({ mayBeRoot: true, settings: { user: 'app', workingDir: '/srv' } }));
  a.run(update({ process: 'run' as ProcessType, settings: { user: 'root' } }));
  expect(containerRulesOf(a.app(), 'run', IMAGE)).toMatchObject({
    mayBeRoot: true,
    user: 'root',
    workingDir: '/srv',
  });
  expect(containerRulesOf(a.app(), 'worker', IMAGE)).toBeNull();
});

test("a sidecar's one-off dynos stay in its network, even with their own privileges", () => {
  const [a] = twoPeers();
  const network = { kind: 'network_of', app: 'vpn', type: 'web' } as const;
  a.run(update({ privileges: [network], settings: { workingDir: '/srv' } }));
  a.run(update({ process: 'run' as ProcessType, privileges: [{ kind: 'privileged' }] }));
  expect(containerRulesOf(a.app(), 'run', IMAGE)).toMatchObject({
    workingDir: '/srv',
    privileges: [{}, network],
  });
});
