import { ENGINES } from '../../../src/lib/databases/engines.ts';
import { expect, test } from 'vitest';
import { peerFacts } from '../../dynos/placement/builders.ts';
import { chooseHost, hostNear, type ServerHost } from '../../../src/data/databases/setup/choose-host.ts';
import { nextSetupStep, setupRefusal } from '../../../src/data/databases/setup/plan-setup.ts';
import {
  SETUP_STEPS,
  type ServerAppState,
  type ServerState,
} from '../../../src/data/databases/setup/setup-types.ts';
import type { PeerId } from '../../../src/ids.ts';

const KIND = ENGINES.redis;
const WISH = { app: 'db' };

function server(fields: Partial<ServerAppState> = {}): ServerState {
  const volume = {
    peer: { id: 'a', name: 'attic' },
    isLost: false,
    mount: { type: 'server', path: '/app/data' },
  };
  const app = {
    plainOwner: null,
    whyForeign: null,
    isEmpty: false,
    provider: KIND.provider,
    password: 'pw',
    volume,
    follower: 'off',
    stack: 'heroku-24',
    hasCurrentScripts: true,
    port: 61_001,
    formation: { quantity: 1, size: 'Basic' },
    primary: 'up',
    ...fields,
  } as const;
  return { inUse: null, app };
}

function host(name: string, memoryMiB: number, hasPrograms: boolean | null = true): ServerHost {
  const capacity = { memoryMiB, cpus: 2 };
  const arch = name.startsWith('pi') ? 'arm64' : 'x64';
  return {
    hasPrograms,
    facts: peerFacts(name, { name, arch, runtime: 'process', capacity }),
  };
}

test('gives only a new server a follower, unless the admin declines', () => {
  const [fresh, steps] = [server({ follower: 'undecided', formation: null }), ['follower', 'scale'] as const];
  expect(nextSetupStep(fresh, WISH, steps)).toBe('follower');
  expect(nextSetupStep(fresh, { ...WISH, follower: false }, steps)).toBe('scale');
  expect(nextSetupStep(server(), WISH, steps)).toBeNull();
});

test('points the provider at the server only once the primary is up', () => {
  expect(nextSetupStep(server({ primary: 'restarting' }), WISH, SETUP_STEPS)).toBe('up');
  expect(nextSetupStep(server(), WISH, SETUP_STEPS)).toBe('setting');
});

test('accepts that a deploy switches the primary away from the wished peer', () => {
  const wish = { ...WISH, peer: 'cellar' };
  expect(setupRefusal(KIND, server(), wish, SETUP_STEPS)?.hint).toContain('volumes:move');
  expect(setupRefusal(KIND, server(), wish, ['up'])).toBeNull();
});

test('chooses the largest host that is known to have the programs', () => {
  const hosts = [host('pi', 1_024), host('nuc', 4_096), host('bare', 8_192, false), host('old', 8_192, null)];
  expect(chooseHost(KIND, hosts)).toBe('nuc');
});

test('says what each host lacks', () => {
  expect(() => chooseHost(KIND, [host('pi', 256), host('bare', 8_192, false)])).toThrow(
    'bare lacks the package redis-server, pi has no room',
  );
});

test('prefers a host whose architecture allows a follower', () => {
  const [pc, pi] = [host('pc', 16_384), host('pi1', 4_096)];
  const all = [pc, pi, host('pi2', 2_048)];
  expect(chooseHost(KIND, all)).toBe('pi1');
  expect(chooseHost(KIND, all, ({ facts }) => facts.arch === 'x64')).toBe('pc');
  expect(chooseHost(KIND, [pc, pi, host('pi2', 256)])).toBe('pc');
  expect(chooseHost(KIND, [pc, pi, host('pi2', 4_096, false)])).toBe('pc');
});

test('leaves the contacted host only for an architecture that allows a follower', () => {
  const hosts = [host('pc', 16_384), host('pi1', 4_096), host('pi2', 2_048)];
  expect(hostNear(KIND, hosts, 'pc' as PeerId)).toBe('pi1');
  expect(hostNear(KIND, hosts, 'pi2' as PeerId)).toBe('pi2');
  expect(hostNear(KIND, hosts.slice(0, 2), 'pc' as PeerId)).toBe('pc');
});
