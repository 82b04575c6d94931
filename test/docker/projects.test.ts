// @module-tag chromium
// @module-tag docker
import { copyFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { answers } from '../cluster/apps.ts';
import { QUICK_RELEASES, useCluster } from '../cluster/cluster.ts';
import { writeFiles } from '../deploys/compose/folder.ts';
import { useDashboard } from '../browser/dashboard.ts';
import { startRegistry } from '../helpers/images.ts';

const fileWith = (word: string): string => `services:
  site:
    build: ./site
    command: [/busybox, sh, -ec, 'echo $$WORD $$PASSWORD $$(/busybox cat /notes/note /key) > /tmp/index.html; exec /busybox httpd -f -p 80 -h /tmp']
    ports: ['80']
    stop_signal: SIGKILL
    volumes: ['./notes:/notes:ro', './key.txt:/key:ro']
    environment:
      WORD: ${word}
      PASSWORD: \${PASSWORD}
`;

const cluster = useCluster(1, { ...QUICK_RELEASES, KITH_RUNTIME: 'docker' });
const ui = useDashboard(cluster);
const { ash } = ui;

beforeAll(async () => {
  await ui.outlastNetworkChanges();
  const cwd = join(cluster.dir, 'family');
  writeFiles(cwd, {
    'compose.yaml': fileWith('one'),
    '.env': 'PASSWORD=hunter2',
    'key.txt': 'key',
    'notes/note': 'note\n',
    'site/Dockerfile': 'FROM scratch\nCOPY busybox /\n',
  });
  copyFileSync('/bin/busybox', join(cwd, 'site/busybox'));
  await ash.kith(['compose:up'], { cwd });
  rmSync(cwd, { recursive: true });
});

afterAll(async () => {
  cluster.killAll();
  await removeFromEngine(ash.dir);
});

async function preview(file: string): Promise<void> {
  await ui.fillIn({ 'compose.yaml': file });
  await ui.button('Preview').click();
}

test('refuses an edit that needs a build, and reports a failed run', async () => {
  await ui.go('projects/family/edit');
  await preview(fileWith('one').replace('echo', 'echo new'));
  await ui.sees('The service site needs a new build');
  await ui.button('Change and try again').click();
  await using registry = await startRegistry();
  await registry.allow(ash);
  await preview(fileWith('one').replace('build: ./site', `image: ${registry.host}/absent`));
  await ui.sees(`deploy ${registry.host}/absent`);
  await ui.button('Apply').click();
  await ui.button('Change and try again').click();
  await ui.sees('Applying revision 2 failed');
  await ui.audit('project-edit');
});

test('an edit keeps the password, the build and the copied files', async () => {
  await preview(fileWith('two'));
  await ui.button('Apply').waitFor();
  await ui.audit('project-preview');
  await ui.button('Apply').click();
  await ui.sees('family is running');
  await answers(ash, 'family-site', /^two hunter2 note key$/m);
  expect(await ash.json(['compose:up', '-p', 'family'], { cwd: cluster.dir })).toMatchObject({
    services: [{ changes: [] }],
  });
  expect(await ash.call('/kith/projects/family')).toMatchObject({
    revisions: [{ status: 'succeeded' }, { status: 'failed' }, { via: 'cli' }],
  });
});

test('pasting the file again asks before it empties a secret, and keeps one that is left out', async () => {
  await ui.go('new/compose');
  await ui.fillIn({
    Name: 'family',
    'Update the existing family': true,
    'Compose file': fileWith('two'),
    Variables: 'PASSWORD=',
  });
  await ui.button('Create').click();
  await ui.sees('PASSWORD of family-site becomes empty');
  await ui.button('Keep the secrets').click();
  await ui.button('Change and try again').click();
  await ui.fillIn({ Variables: '' });
  await ui.button('Create').click();
  await ui.sees('Nothing to change', '[role=log]');
  await ui.page.getByRole('link', { name: 'family-site', exact: true }).waitFor();
  expect(await ash.call('/apps/family-site/config-vars')).toMatchObject({ PASSWORD: 'hunter2' });
});

test('starts with the earlier scale, and destroys the project', async () => {
  await ui.send('PATCH', '/apps/family-site/formation/web', { quantity: 2 });
  await ui.go('projects/family');
  await ui.act('Stop family', {}, 'Stop');
  await ui.sees('family is stopped');
  await ui.act('Start family', {}, 'Start');
  await ui.sees('family is running');
  expect(await ash.call('/apps/family-site/formation')).toMatchObject([{ quantity: 2 }]);
  await ui.audit('project');
  await ui.act('Destroy family', { 'Type family to confirm': 'family' }, 'Destroy');
  await ui.sees('family is destroyed');
  expect(await ash.call('/apps')).toEqual([]);
  await ui.go('files');
  await ui.button('Compose file of family-site').first().click();
  await ui.sees('PASSWORD=hunter2', 'dialog');
});

test('restores the project from the trash, with its scale', async () => {
  await ui.go('');
  await ui.act('Undo destroying family', {}, 'Restore');
  await answers(ash, 'family-site', /hunter2 note/);
  expect(await ash.call('/apps/family-site/formation')).toMatchObject([{ quantity: 2 }]);
  await ui.go('projects/family');
  await ui.act('Destroy family', { 'Type family to confirm': 'family' }, 'Destroy');
  await ui.button('Undo destroying family').waitFor();
});
