import { expect, test } from 'vitest';
import { createClusterCa, localRootOf } from '../../../agent/api/ca.ts';
import { Client } from '../../../cli/lib/api/client.ts';
import { requireHttpsIfNew } from '../../../cli/lib/deploys/catalogue/installation.ts';
import { startApi } from '../../api/harness.ts';

const root = localRootOf(await createClusterCa());
const LOCAL = 'http://vault.local/';
const CHOSEN = { entry: 'vaultwarden', url: 'https://vault.example.com', mirror: null };

test.each([
  ['redirects a new installation at APP.local', LOCAL, {}, { port: null }],
  ['does not redirect a deployed installation', LOCAL, { shape: 'deployed' }, null],
  ['does not redirect a chosen address', LOCAL, { catalogue: CHOSEN }, null],
  ['does not redirect another domain', 'http://vault.example.com/', {}, null],
])('%s to HTTPS', async (_, best, more, redirect) => {
  await using api = await startApi({ localRoot: () => root, localUrl: () => LOCAL, bestUrl: () => best });
  const marker = { project: 'vault', service: 'app', type: 'web', shape: '', ...more };
  await api.call('POST', '/apps', { name: 'vault' });
  await api.call('PATCH', '/apps/vault/config-vars', { KITH_COMPOSE: JSON.stringify(marker) });
  await api.call('PUT', '/kith/apps/vault/service-names', { group: 'vault', services: [] });
  const world = { env: {}, stderr: process.stderr, now: Date.now };
  await requireHttpsIfNew(new Client({ kind: 'http', base: api.url, token: api.token }, world), 'vault');
  expect((await api.call('GET', '/kith/apps/vault/traffic')).body).toMatchObject({ redirect });
});
