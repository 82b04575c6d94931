// @module-tag bubblewrap
// @module-tag postgresql
// @module-tag python
// @module-tag restic
/* A cluster with default settings runs for five years without a restart, and is then restored on another host. */
import { randomUUID, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { afterAll, expect, test } from 'vitest';
import { ShiftedClock } from '../../scripts/lib/shifted-clock.ts';
import type { BackupResource, BackupScheduleResource } from '../../src/api/data/backup.ts';
import { useJourney } from './journeys/journey.ts';
import type { Peer } from './peer.ts';

const DAY_MS = 86_400_000;
const YEARS = [1, 2, 3, 4, 5];
const SLOW = { timeout: 900_000 };
const PATIENT = { timeout: 180_000, interval: 500 };

const clockFile = join(tmpdir(), `kith-clock-${randomUUID()}`);
afterAll(() => rmSync(clockFile, { force: true }));
const clock = new ShiftedClock(clockFile);
const cluster = useJourney(1, clock.env);
const ash = cluster.peer('ash');
const fresh = cluster.stranger('fresh', clock.env);
const nas = join(cluster.dir, 'nas');
/** What a device came to trust on the first day. */
let root: X509Certificate;

function kith(peer: Peer, line: string, ...more: readonly string[]): Promise<string> {
  const env = { ...clock.env, KITH_BACKUP_PASSPHRASE: 'twelve green apples' };
  return peer.kith([...line.split(' '), ...more], { env });
}

function source(name: string, files: Readonly<Record<string, string>>): string {
  const dir = join(cluster.dir, name);
  mkdirSync(dir, { recursive: true });
  for (const [file, text] of Object.entries(files)) writeFileSync(join(dir, file), text);
  return dir;
}

/** @param app null for those of the cluster */
async function backupsOf(peer: Peer, app: string | null): Promise<readonly BackupResource[]> {
  const all = await peer.call<BackupResource[]>('/kith/backups');
  return all.filter((each) => (each.app?.name ?? null) === app && each.status === 'succeeded');
}

async function schedulesOf(app: string): Promise<readonly BackupScheduleResource[]> {
  const all = await ash.call<BackupScheduleResource[]>('/kith/backup-schedules');
  return all.filter((each) => each.app?.name === app);
}

/** Moves the date, and waits for the policy's next backup of each volume and database. */
async function nextDay(app: string, subjects: number): Promise<void> {
  await expect.poll(() => schedulesOf(app), PATIENT).toHaveLength(subjects);
  const since = clock.now() + DAY_MS;
  await clock.moveDate(DAY_MS);
  const made = async (): Promise<number> =>
    new Set(
      (await backupsOf(ash, app))
        .filter((each) => Date.parse(each.created_at) > since - 1_000)
        .map(({ schedule }) => schedule),
    ).size;
  await expect.poll(made, PATIENT).toBe(subjects);
}

async function review(branch: string, hasOwnBackup: boolean): Promise<void> {
  const app = `shop-${branch}`;
  const manifest = JSON.stringify({ addons: ['kith-postgresql'], buildpacks: [{ url: 'procfile' }] });
  await kith(
    ash,
    `review-apps:create -p shop --branch ${branch}`,
    source(app, { Procfile: 'worker: true\n', 'app.json': manifest }),
  );
  await kith(ash, `pg:psql -a ${app} -c`, `CREATE TABLE drafts AS SELECT 'draft of ${branch}'`);
  await nextDay(app, 1);
  if (hasOwnBackup) await kith(ash, `backups:run ${(await schedulesOf(app))[0]?.id}`);
  await kith(ash, `review-apps:destroy -a ${app}`);
}

async function expectAllYears(peer: Peer): Promise<void> {
  const entries = YEARS.map((year) => `year-${year}`);
  await expect
    .poll(() => peer.request('diary', '/log'), PATIENT)
    .toEqual({ status: 200, body: `${entries.join('\n')}\n` });
  expect((await kith(peer, 'pg:psql -a diary -c', 'TABLE log ORDER BY 1')).match(/year-\d/g)).toEqual(
    entries,
  );
}

/** This process has the true date, so OpenSSL cannot judge the certificate. */
async function isTrusted(url: string, servername: string): Promise<boolean> {
  const socket = connect({
    host: '127.0.0.1',
    port: Number(new URL(url).port),
    servername,
    rejectUnauthorized: false,
  });
  await once(socket, 'secureConnect');
  const leaf = socket.getPeerX509Certificate()!;
  socket.destroy();
  const isCurrent = [leaf, root].every(
    (each) => +each.validFromDate <= clock.now() && clock.now() < +each.validToDate,
  );
  return isCurrent && leaf.verify(root.publicKey) && leaf.checkHost(servername) !== undefined;
}

async function expectTrusted({ agent: { ready } }: Peer): Promise<void> {
  await expect.poll(() => isTrusted(ready.http, 'diary.local'), PATIENT).toBe(true);
  await expect.poll(() => isTrusted(ready.api, 'kith.local'), PATIENT).toBe(true);
}

async function doctor(): Promise<string> {
  return JSON.stringify(await ash.call('/kith/doctor'));
}

test('an app keeps its files and rows for five years, while review apps come and go', SLOW, async () => {
  await kith(ash, 'apps:create diary --no-remote');
  await kith(ash, 'addons:create kith-postgresql --wait -a diary');
  await kith(ash, 'buildpacks:set procfile -a diary');
  await kith(ash, 'volumes:create data -a diary');
  await kith(ash, 'volumes:mount data web:/app/data -a diary');
  await kith(
    ash,
    'builds:create -a diary --source',
    source('diary', { Procfile: 'web: python3 -m http.server -d /app/data $PORT\n' }),
  );
  await kith(ash, 'pg:psql -a diary -c', 'CREATE TABLE log (entry text)');
  await ash.call('/pipelines', { method: 'POST', body: JSON.stringify({ name: 'shop' }) });
  await kith(ash, 'review-apps:enable -p shop');
  root = new X509Certificate(await (await fetch(`${ash.api}/trust/kith-local.crt`)).text());

  for (const year of YEARS) {
    if (year === 1) await review('red', true);
    if (year === 3) await review('blue', false);
    await kith(ash, 'pg:psql -a diary -c', `INSERT INTO log VALUES ('year-${year}')`);
    await kith(ash, 'run --type web -a diary --', `echo year-${year} >>/app/data/log`);
    await kith(ash, 'peers:collect');
    await clock.pass(365 * DAY_MS);
  }
  await nextDay('diary', 2);
  await expectAllYears(ash);
});

test('its certificates are still valid', SLOW, () => expectTrusted(ash));

test('the doctor says that Kith is old', SLOW, async () => {
  await expect.poll(doctor, PATIENT).toMatch(/software_old.*This version of Kith is from/);
});

test('of the review apps, only the backup that a person made is left, and it restores', SLOW, async () => {
  await kith(ash, 'peers:collect');
  await expect.poll(() => backupsOf(ash, 'shop-blue'), PATIENT).toEqual([]);
  await expect.poll(() => backupsOf(ash, 'shop-red'), PATIENT).toHaveLength(1);
  await kith(ash, 'apps:create drafts --no-remote');
  await kith(ash, 'addons:create kith-postgresql --wait -a drafts');
  const [kept] = await backupsOf(ash, 'shop-red');
  await kith(ash, `backups:restore ${kept?.id} --into drafts/DATABASE --confirm drafts`);
  expect(await kith(ash, 'pg:psql -a drafts -c', 'TABLE drafts')).toContain('draft of red');
});

test('a backup of the cluster brings all data back on another host', SLOW, async () => {
  mkdirSync(nas);
  await Promise.all([kith(ash, 'backups:schedule cluster --to', nas), fresh.start()]);
  await expect.poll(() => backupsOf(ash, null), PATIENT).not.toEqual([]);
  ash.kill();
  await kith(fresh, 'cluster:restore', nas);
  await expectAllYears(fresh);
  expect(await kith(fresh, 'pg:psql -a drafts -c', 'TABLE drafts')).toContain('draft of red');
  await expectTrusted(fresh);
});
