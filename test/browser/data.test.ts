// @module-tag chromium
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync, zstdDecompressSync } from 'node:zlib';
import { expect, test } from 'vitest';
import type { AuthorizationResource } from '../../src/api/people/authorization.ts';
import type { CopyResource } from '../../src/api/data/copy.ts';
import type { DownloadResource } from '../../src/api/data/download.ts';
import { answers } from '../cluster/apps.ts';
import { useCluster, WAIT_MS } from '../cluster/cluster.ts';
import { copiesOf, deployNotes } from '../cluster/trashed-data-story.ts';
import { useDashboard } from './dashboard.ts';
import { PostgresProcess, query } from '../data/addons/postgres-process.ts';
import { findMachineWords } from './machine-words.ts';

const SOON = { timeout: WAIT_MS, interval: 200 };
const VOLUME = '/kith/apps/notes/volumes/files';

const ui = useDashboard(useCluster(2));
const close = (): Promise<void> => ui.button('Close').click();

/** A finding may offer a button with the same name. */
async function actOnCard(title: string, fields: Record<string, string>, name: string): Promise<void> {
  await ui.page.locator('.store').locator(ui.button(title)).click();
  await ui.fillIn(fields);
  await ui.submit(name);
}

async function store(text: string): Promise<void> {
  writeFileSync(join(ui.cluster.dir, 'note'), text);
  await ui.ash.call(`${VOLUME}/restore`, {
    method: 'PUT',
    body: execFileSync('tar', ['-cC', ui.cluster.dir, 'note']),
  });
}

/** @returns the text of the archive, or of a file of SQL */
async function download(title: string): Promise<string> {
  const [file] = await Promise.all([ui.page.waitForEvent('download'), ui.act(title, {}, 'Download')]);
  await ui.sees('The whole file was sent', 'dialog');
  await close();
  // A link of the agent, not a blob in memory. It works once.
  expect((await fetch(file.url())).status).toBe(404);
  const bytes = readFileSync(await file.path());
  return (file.suggestedFilename().endsWith('.sql') ? bytes : zstdDecompressSync(bytes)).toString();
}

test('creates a volume, backs it up, and downloads and restores the backup', async () => {
  await ui.send('POST', '/apps', { name: 'notes' });
  await ui.go('apps/notes/data');
  await ui.act('Create a volume', { Name: 'files' }, 'Create');
  await ui.act('Mount files', {}, 'Mount');
  await store('monday');
  await actOnCard('Schedule backups of files', { Host: 'birch' }, 'Schedule');
  await close();
  await expect.poll(() => ui.send('GET', '/kith/backups'), SOON).toMatchObject([{ status: 'succeeded' }]);
  const [{ id }] = await ui.send<[{ id: string }]>('GET', '/kith/backups');
  await store('tuesday');
  await ui.act('Back up volume files of notes to birch', {}, 'Back up now');
  expect(await download(`Download backup ${id}`)).toContain('monday');
  await ui.act(`Restore backup ${id}`, { 'Type notes to confirm': 'notes' }, 'Restore');
  await close();
  expect(await download('Download files')).toContain('monday');
});

test("chooses the host of a volume's live copy", async () => {
  await actOnCard('Live copy of files', { Host: 'birch' }, 'Save');
  await ui.sees(/(on|to) birch/, '.store');
  expect(await ui.send('GET', VOLUME)).not.toHaveProperty('live_copy.inherited');
  await ui.audit('app-data');
});

test('lists all data with its protection, and spreads it with one button', async () => {
  await ui.send('POST', '/apps', { name: 'wiki' });
  await ui.send('POST', '/kith/apps/wiki/volumes', { name: 'pages', peer: 'ash' });
  await ui.go('data');
  await ui.sees(/"files" on ash, \d+ (Ki)?BYesYesNo/, '.inventory tr');
  await ui.sees(/"pages" on ash.*NoNoNo/, '.inventory tbody tr:first-child');
  await ui.sees(
    /host dies1 of 2 would be lost.*No complete copy outside ashwiki's volume.*Live copy on birch/,
    '.verdict',
  );
  expect((await ui.page.locator('main').innerText()).match(/no copy outside the house/gi)).toHaveLength(1);
  await ui.audit('data');
  await ui.sees('Most data is on ash');
  const doctor = async (): Promise<string> => (await ui.ash.tryKith(['doctor'])).stdout;
  await expect
    .poll(doctor, SOON)
    .toMatch(
      /pages of wiki survive.*A deletion: No.*volumes:move files --peer birch -a notes.*A backup target/s,
    );
  await ui.act('Spread the data', {}, 'Spread');
  await close();
  await ui.sees('"files" on birch', '.inventory tr');
  await ui.button('Spread the data').waitFor({ state: 'detached' });
  await ui.go('apps/notes/data');
  expect(await download('Download files')).toContain('monday');
});

test("says where a mount leaves a dyno's data, and restores that", async () => {
  const app = 'album';
  await deployNotes(ui.cluster.dir, app, ui.cluster.peers);
  await answers(ui.ash, app, /^1 notes/, '/add');
  await answers(ui.ash, app, /upload-a/, '/upload-a');
  await ui.go(`apps/${app}/data`);
  await ui.act('Create a volume', { Name: 'uploads' }, 'Create');
  await ui.act('Mount uploads', {}, 'Mount');
  await ui.sees(/^Mount uploads.*The volume (has|gets) the files that web.1 wrote/, 'dialog');
  await close();
  await answers(ui.ash, app, /^0 notes.*upload-a/);
  await expect.poll(() => copiesOf(ui.ash, app), SOON).toHaveLength(1);
  const [id] = await copiesOf(ui.ash, app);
  await ui.act(`Restore copy ${id}`, {}, 'Restore');
  await ui.sees('Restored the files of album/web.1', 'dialog');
  await close();
  await answers(ui.ash, app, /^1 notes.*upload-a/);
  await ui.ash.kith(['apps:destroy', app, '--confirm', app]);
  await ui.go('apps/notes/data');
});

test('a token that only reads gets no buttons, and no more from a download link', async () => {
  const made = await ui.send<AuthorizationResource>('POST', '/oauth/authorizations', { scope: ['read'] });
  const token = made.access_token?.token ?? '';
  await ui.signIn(token);
  await ui.sees(/web:\/app\/files.*Daily.*"files" Backup/);
  expect(await ui.page.locator('section button[aria-haspopup]').count()).toBe(0);
  await ui.signIn(ui.ash.token);
  const response = await fetch(`${ui.ash.api}/kith/downloads`, {
    method: 'POST',
    headers: { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json' },
    body: JSON.stringify({ path: `${VOLUME}/backup`, file_name: 'files' }),
  });
  const link = `/kith/downloads/${((await response.json()) as DownloadResource).id}`;
  expect((await fetch(`${ui.ash.api}${link}/file`)).status).toBe(403);
  expect(await ui.send('GET', link)).toMatchObject({ state: 'failed', error: { id: 'forbidden' } });
});

test('adds the first database with its server, and promotes the follower', { tags: ['redis'] }, async () => {
  await ui.act('Add a database', { Kind: 'Redis' }, 'Add');
  await ui.sees('REDIS_URL');
  await ui.go('data/servers');
  await ui.sees('(in sync', '.store');
  const card = ui.page.getByRole('group', { name: 'Redis server' });
  const [, follower] = /Follower\s*(\w+)/.exec(await card.innerText()) ?? [];
  await ui.audit('database-servers');
  await actOnCard('Promote the follower of kith-redis', {}, 'Promote');
  await ui.sees(new RegExp(`Primary\\s*${follower}`));
});

test('no page shows the machine words of the API', { timeout: 10 * WAIT_MS }, async () => {
  expect(await findMachineWords(ui, ['notes'])).toEqual([]);
});

test('asks about the tables that a dump lacks, and undoes its load', { tags: ['postgresql'] }, async () => {
  await using server = await PostgresProcess.start();
  await query(server.url, 'CREATE TABLE cats ()');
  const dump = execFileSync('pg_dump', ['--format=custom', server.url]);
  await ui.send('POST', '/apps', { name: 'pets' });
  await ui.ash.kith(['addons:create', 'kith-postgresql', '--name', 'rows', '--wait', '-a', 'pets']);
  await ui.ash.kith(['pg:psql', '-c', 'CREATE TABLE dogs ()', '-a', 'pets']);
  const tables = async () => Object.keys(await ui.send<object>('GET', '/kith/addons/rows/counts'));
  await ui.go('apps/pets/data');
  await ui.button('Load a dump into rows').click();
  await ui.page
    .getByLabel('Dump', { exact: true })
    .setInputFiles({ name: 'cats.dump', mimeType: 'application/octet-stream', buffer: dump });
  await ui.page
    .locator('dialog[open]')
    .getByLabel(/to confirm/)
    .fill('rows');
  await expect(ui.submit('Load')).rejects.toThrow(/public\.dogs.*choose whether to drop/s);
  await ui.fillIn({ 'Tables that the dump lacks': 'Drop them' });
  await ui.button('Load').click();
  await ui.sees("has the dump's data", 'dialog[open]');
  await ui.sees('"public.dogs"', 'dialog[open]');
  await ui.sees('To undo the restore', 'dialog[open]');
  expect(await tables()).toEqual(['public.cats']);
  await ui.page.reload();
  await ui.page
    .locator('tr, li', { hasText: 'Database before a restore' })
    .locator(ui.page.getByRole('button', { name: /^Restore copy/ }))
    .click();
  await ui.page
    .locator('dialog[open]')
    .getByLabel(/to confirm/)
    .fill('pets');
  await ui.submit('Restore');
  expect(await tables()).toEqual(['public.dogs']);
});

test(
  'takes a MySQL database through a dump, a backup and the trash',
  { tags: ['mariadb'], timeout: 10 * WAIT_MS },
  async () => {
    await ui.send('POST', '/apps', { name: 'press' });
    await ui.go('apps/press/data');
    await ui.act('Add a database', { Kind: 'MySQL' }, 'Add');
    await ui.sees(/press's database.*DATABASE_URL/, '.store');
    await ui.sees('MySQL server', '.store');
    const [{ name }] = await ui.send<[{ name: string }]>('GET', '/apps/press/addons');
    const confirm = (): Promise<void> =>
      ui.page
        .locator('dialog[open]')
        .getByLabel(/to confirm/)
        .fill('press');
    async function load(sql: string): Promise<void> {
      const file = { name: 'site.sql.gz', mimeType: 'application/gzip', buffer: gzipSync(sql) };
      await ui.page.getByLabel('Dump', { exact: true }).setInputFiles(file);
      await confirm();
      await ui.submit('Load');
    }
    await ui.button("Load a dump into press's database").click();
    await expect(load('CREATE TABLE posts (title text);\nNOT SQL;\n')).rejects.toThrow(/line 2/i);
    await load("CREATE TABLE posts (title text);\nINSERT INTO posts VALUES ('Plums');\n");
    await close();
    expect(await download("Download press's database")).toContain('Plums');
    expect(await ui.page.getByRole('button', { name: /follower|Roll back/i }).count()).toBe(0);

    const url = async () =>
      (await ui.send<{ DATABASE_URL: string }>('GET', '/apps/press/config-vars')).DATABASE_URL;
    const before = await url();
    await ui.act("Change the password of press's database", {}, 'Change');
    expect(await url()).not.toBe(before);

    await actOnCard("Schedule backups of press's database", {}, 'Schedule');
    await close();
    const backups = async () =>
      (await ui.send<CopyResource[]>('GET', '/kith/copies')).filter((each) => each.subject_name === name);
    await expect.poll(backups, SOON).toMatchObject([{ status: 'succeeded' }]);
    const id = (await backups())[0]?.id;
    expect(await download(`Download backup ${id}`)).toContain('Plums');
    await ui.ash.kith(['mysql:cli', '-a', 'press'], { input: 'DELETE FROM posts' });
    await ui.act(`Restore backup ${id}`, { 'Type press to confirm': 'press' }, 'Restore');
    await close();
    await ui.audit('app-mysql');
    await ui.go('data');
    await ui.sees(/press's database.*(Yes|No).*(Yes|No).*(Yes|No)/, '.inventory tr');

    await ui.go('apps/press/data');
    await ui.act("Destroy press's database", { 'Type press to confirm': 'press' }, 'Destroy');
    await expect.poll(backups, SOON).toContainEqual(expect.objectContaining({ kind: 'trash' }));
    const trashed = (await backups()).find(({ kind }) => kind === 'trash');
    await ui.act(`Restore backup ${trashed?.id}`, {}, 'Restore');
    await close();
    expect(await ui.ash.kith(['mysql:cli', '-a', 'press'], { input: 'SELECT * FROM posts' })).toContain(
      'Plums',
    );
  },
);
