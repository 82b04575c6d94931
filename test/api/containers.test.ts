import { expect, test } from 'vitest';
import { as, letIn, tokenFor } from './callers.ts';
import { startApi } from './harness.ts';

const WEB = '/kith/apps/blog/containers/web';
const file = (bytes: number) => ({ content: Buffer.alloc(bytes, 0xff).toString('base64') });

test('only an admin with a global token allows root, and anyone who deploys revokes it', async () => {
  await using api = await startApi();
  const member = as(api, tokenFor(api, 'bob@example.com', { role: 'member' }));
  const limited = as(api, tokenFor(api, 'ann@example.com', { scopes: ['write-protected'] }));
  letIn(api, await api.deployedApp(), 'bob@example.com', ['deploy']);
  for (const call of [member, limited]) {
    expect((await call('PATCH', WEB, { root: true })).status).toBe(403);
    await api.call('PATCH', WEB, { root: true });
    expect((await call('PATCH', WEB, { root: true, port: 80 })).body).toMatchObject({ root: true, port: 80 });
    expect((await call('PATCH', WEB, { root: false })).body).toMatchObject({ root: false, port: 80 });
  }
});

test('stores a binary file of the largest size, and writes nothing for a repeated request', async () => {
  await using api = await startApi();
  const app = await api.deployedApp();
  const change = { shm_mib: 128, entrypoint: ['a'], port: 80, files: { '/etc/key': file(128 * 1024) } };
  await api.call('PATCH', WEB, change);
  expect((await api.call('GET', `${WEB}/files`)).body).toMatchObject(change.files);
  const before = api.localPeer.view().apps.get(app);
  await api.call('PATCH', WEB, change);
  expect(api.localPeer.view().apps.get(app)).toBe(before);
  await api.call('PATCH', WEB, { shm_mib: null, entrypoint: null, port: null, files: { '/etc/key': null } });
  expect((await api.call('GET', '/kith/apps/blog/containers')).body).toEqual([]);
});

test('rejects invalid settings and files', async () => {
  await using api = await startApi();
  await api.deployedApp();
  const changes = [
    { port: 0 },
    { user: 'a b' },
    { stop_signal: 'SIGNONE' },
    { working_dir: 'srv' },
    ...['a', '/a/../b', '/proc/x', '/etc', '/etc/hosts'].map((path) => ({ files: { [path]: file(1) } })),
    { files: { '/a': { ...file(1), mode: 0o4755 } } },
    { files: { '/a': file(1), '/a/b': file(1) } },
    { files: { '/a': file(140_000) } },
    { files: Object.fromEntries([1, 2, 3, 4, 5].map((n) => [`/${n}`, file(120_000)])) },
  ];
  for (const change of changes) expect((await api.call('PATCH', WEB, change)).status).toBe(422);
});
