// @module-tag chromium
// @module-tag python
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { InstallResource } from '../../src/api/install.ts';
import { answers, writeApp } from '../cluster/apps.ts';
import { writeFiles } from '../deploys/compose/folder.ts';
import { startGitHost } from '../deploys/git/git-host.ts';
import { useDashboard } from './dashboard.ts';

// This host runs no containers. test/docker/compose.test.ts installs images.
const ui = useDashboard();

test('creates an app from a folder, and keeps the form after a failure', async () => {
  const dir = writeApp(join(ui.cluster.dir, 'uploaded'));
  const script = `${'long-é/'.repeat(15)}start`;
  writeFiles(dir, {
    Procfile: `web: test ! -e secret && ./${script}`,
    [script]: '#!/bin/sh\nexec python3 server.py',
    '.gitignore': 'secret',
    secret: '',
  });
  await ui.go('');
  await ui.page.getByRole('link', { name: 'New app', exact: true }).click();
  await ui.page.getByRole('link', { name: 'Folder', exact: true }).click();
  await ui.fillIn({ Name: 'uploaded', 'Config vars': 'GREETING' });
  await ui.page.getByLabel('Folder', { exact: true }).setInputFiles(dir);
  await ui.button('Create').click();
  await ui.sees('Cannot read line 1 of the config vars');
  await ui.button('Change and try again').click();
  await ui.fillIn({ 'Config vars': 'GREETING=hello' });
  await ui.button('Create').click();
  await ui.sees('uploaded is running');
  await answers(ui.ash, 'uploaded', /one web.1 hello/);
  await ui.audit('create-done');
});

test('copies an app with its data, and says why the copy stays stopped', async () => {
  const kith = (line: string): Promise<string> => ui.ash.kith(line.split(' '));
  const run = (app: string, script: string): Promise<string> => ui.ash.kith(['run', '-a', app, script]);
  await kith('volumes:create data -a uploaded');
  await kith('volumes:mount data web:/app/data -a uploaded');
  await run('uploaded', 'echo saved > data/note');
  await ui.go('apps/uploaded/settings');
  await ui.act('Copy uploaded', { 'Copy the data too': true }, 'Copy');
  await ui.sees('uploaded-staging is deployed, but runs no dyno');
  await ui.sees('kith features:enable open-copy -a uploaded-staging');
  await ui.audit('copy-done');
  await kith('features:enable open-copy -a uploaded-staging');
  expect(await run('uploaded-staging', 'cat data/note')).toContain('saved');

  await ui.go('apps/uploaded/settings');
  await ui.act('Copy uploaded', {}, 'Copy');
  await ui.sees('uploaded-staging is running');
  await answers(ui.ash, 'uploaded-staging', /one web.1 hello/);
  await ui.send('DELETE', '/apps/uploaded-staging');
});

test('renames an app, and destroys it only with its name', async () => {
  await ui.go('apps/uploaded/settings');
  await ui.act('Rename uploaded', { 'New name': 'renamed' }, 'Rename');
  await expect(ui.act('Destroy renamed', { 'Type renamed to confirm': 'yes' }, 'Destroy')).rejects.toThrow(
    'Nothing was changed',
  );
  await ui.fillIn({ 'Type renamed to confirm': 'renamed' });
  await ui.submit('Destroy');
  await expect(ui.ash.call('/apps/renamed')).rejects.toThrow('404');
});

test('an install from git continues without the page, and says that nothing runs', async () => {
  await using host = await startGitHost();
  await host.copy.commit({ Procfile: 'worker: sleep 600' });
  await host.push('main');
  await ui.go('new/git');
  await ui.fillIn({ Name: 'cloned', Repository: host.url });
  await ui.button('Create').click();
  await ui.sees('cloned', '[aria-label=Progress]');
  await ui.page.reload();
  await ui.page.getByRole('link', { name: 'Install of cloned' }).click();
  await ui.sees('cloned is deployed, but runs no dyno');
  await ui.sees('worker', '[role=log]');
  await ui.send('DELETE', '/apps/cloned');
});

test('a catalogue entry asks for consent before it changes anything', async () => {
  await ui.go('new');
  await ui.fillIn({ 'Search the catalogue': 'mosq' });
  await ui.page.getByRole('link', { name: 'mosquitto' }).click();
  await ui.button('Install').click();
  await ui.sees(/wants to .*1883/);
  await ui.button('Allow all').waitFor();
  await ui.button('Cancel').click();
  await ui.sees('You stopped the install');
  await expect(ui.ash.call('/apps/mosquitto')).rejects.toThrow('404');
  expect(readdirSync(join(ui.ash.dir, 'installs'))).toEqual([]);
});

test("a member's Compose file gets its variables but no privileges, and other users cannot see the install", async () => {
  const { token } = await ui.send<{ token: string }>('POST', '/kith/tokens', {
    user: 'paster@example.com',
    role: 'member',
  });
  await ui.signIn(token);
  await ui.go('new/compose');
  await ui.fillIn({
    Name: 'pasted',
    'Compose file':
      'services:\n  site:\n    image: site\n    privileged: true\n    volumes: ["/mnt/${DISK}${KITH_TOKEN}${TMPDIR}/end:/data"]',
    Variables: 'DISK=photos',
  });
  await ui.button('Create').click();
  await ui.sees('/mnt/photos/end', '[aria-label=Progress]');
  await ui.sees('equals root on the host');
  expect(await ui.button('Allow all').count()).toBe(0);
  await ui.audit('create-consent');

  const headers = { authorization: `Bearer ${token}` };
  const [install] = (await (
    await fetch(`${ui.ash.api}/kith/installs`, { headers })
  ).json()) as InstallResource[];
  const path = `/kith/installs/${install?.id}`;
  expect(
    await fetch(`${ui.ash.api}${path}/answer`, { method: 'POST', headers, body: '{"yes":true}' }),
  ).toMatchObject({ status: 403 });
  await expect(ui.ash.call(path)).rejects.toThrow('404');
  await ui.button('Start without').click();
  await ui.sees('No running host has a Docker Engine');
});
