import { expect, test } from 'vitest';
import { provisionAll } from '../../../agent/deploys/pipelines/provision.ts';
import type { AppId, SetupId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Setup } from '../../../src/ledger/pipelines/setup-types.ts';
import type { AddonService } from '../../../src/interfaces/addon-provider.ts';
import { LedgerPeer } from '../../api/ledger-peer.ts';
import { blobId } from '../../ledger/builders.ts';
import { uuid } from '../../ledger/pipeline-history.ts';

const APP = uuid<AppId>('app');
const BY = { user: 'ann@example.com', request: null };

const REDIS = {
  id: 'redis',
  name: 'Redis',
  description: '',
  prefix: 'REDIS',
  configVars: ['REDIS_URL'],
  plans: [{ name: 'mini', description: 'Mini', isDefault: true }],
} as unknown as AddonService;

function hostWithSetup(): LedgerPeer {
  const localPeer = new LedgerPeer();
  const about = { build: 'b', source: blobId('src'), version: null, env: {}, buildpacks: null, review: null };
  const setup = { setup: uuid<SetupId>('setup'), ...about };
  localPeer.write({ type: 'setup.create', app: APP, name: 'shop', fallbackName: 'fog', setup }, BY);
  return localPeer;
}

function appOf(localPeer: LedgerPeer): App & { setup: Setup } {
  const app = localPeer.view().apps.get(APP);
  if (app?.setup == null) throw new Error('No such app');
  return { ...app, setup: app.setup };
}

test('creates each add-on in app.json once, with the given attachment name', async () => {
  const localPeer = hostWithSetup();
  const wishes = [{ plan: 'redis:mini', as: 'CACHE', options: { size: '1' } }];
  const parts = { localPeer, addons: { services: () => [REDIS] } };
  const stop = new AbortController();
  const waiting = provisionAll(parts, appOf(localPeer), wishes, () => {}, stop.signal);
  stop.abort();
  await expect(waiting).rejects.toThrow();
  const [addon] = [...appOf(localPeer).addons.values()];
  expect(addon).toMatchObject({ service: 'redis', plan: 'mini', state: 'provisioning' });
  await expect(provisionAll(parts, appOf(localPeer), wishes, () => {}, stop.signal)).rejects.toThrow();
  expect(appOf(localPeer).addons.size).toBe(1);
});

test.each([
  [true, ['mini'], 'the default plan instead'],
  [false, [], 'kith addons:create redis:PLAN -a shop'],
])('replaces an unknown plan only if the service is built in: %s', async (isBuiltIn, plans, warning) => {
  const localPeer = hostWithSetup();
  const parts = { localPeer, addons: { services: () => [{ ...REDIS, isBuiltIn }] } };
  const wishes = [{ plan: 'redis:vast', as: null, options: {} }];
  const said: string[] = [];
  const stop = new AbortController();
  const waiting = provisionAll(parts, appOf(localPeer), wishes, (text) => said.push(text), stop.signal);
  stop.abort();
  await Promise.allSettled([waiting]);
  expect([...appOf(localPeer).addons.values()].map(({ plan }) => plan)).toEqual(plans);
  expect(said).toEqual([expect.stringContaining(warning)]);
});
