/*
 * One property for every road: data is saved, then changed, then restored, and must be what the command promised.
 * The roads follow each other, so each starts with what the one before has restored, and a further change.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, globSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { BackupResource } from '../../../src/api/data/backup.ts';
import type { OtherCopiesResource } from '../../../src/api/data/other-copy-types.ts';
import { BUCKET_KEY, startBucket } from '../../helpers/bucket.ts';
import { eventually } from '../../helpers/eventually.ts';
import { freePort } from '../../helpers/free-port.ts';
import { Random } from '../../sim/random.ts';
import { answers, deploy, formationMet } from '../apps.ts';
import { START_MS, WAIT_MS } from '../cluster.ts';
import { useJourney } from '../journeys/journey.ts';
import type { Peer } from '../peer.ts';
import { copiesOf } from '../trashed-data-story.ts';
import { changeDatabase, plantDatabase, readDatabase } from './databases.ts';
import { changeTree, emptyTree, GIT, NOTES, plantTree, readTree, type Tree } from './trees.ts';

const APP = 'shop';
const OF_APP = ['-a', APP];
const SECRETS = { env: { KITH_BACKUP_PASSPHRASE: 'twelve green apples', ...BUCKET_KEY } };
/** Twelve hours away, so that no scheduled time falls into the test. */
const LATER = ['--at', `0 ${(new Date().getUTCHours() + 12) % 24} * * *`, '--time-zone', 'UTC'];
const SCRIPT = join(import.meta.dirname, 'notes.py');
const WAIT = { withinMs: 2 * WAIT_MS, everyMs: 200 };

/** Asks a running `notes.py` for its rows. */
type Notes = (path?: string) => Promise<number>;
/** A backup of a database in use has the rows of some moment while it ran. */
type Rows = readonly [least: number, most: number];

export function playRoundTrips(seed: number): void {
  const random = new Random(seed);
  const cluster = useJourney(1);
  const ash = cluster.peer('ash');
  const [nas, library] = [join(cluster.dir, 'nas'), join(cluster.dir, 'library')];
  const started = new AsyncDisposableStack();
  let bucket = '';
  afterAll(() => started.disposeAsync());

  const kith = (...words: string[]) => ash.kith(words, SECRETS);
  const urlOn = (peer: Peer) => answers(peer, APP, /^postgres/, '/database');
  const notesOf =
    (peer: Peer, app: string = APP): Notes =>
    async (path = '/') =>
      rowsIn(await answers(peer, app, /./, path));
  const notes = notesOf(ash);

  async function volumeOn(peer: Peer): Promise<string> {
    const [volume] = await peer.call<{ id: string }[]>(`/kith/apps/${APP}/volumes`);
    return eventually(() => globSync(join(peer.dir, 'volumes', `${volume?.id}.*`, NOTES, '..'))[0], WAIT);
  }

  async function deployNotes(app: string, path: string): Promise<void> {
    const source = join(cluster.dir, app);
    mkdirSync(source);
    copyFileSync(SCRIPT, join(source, 'notes.py'));
    writeFileSync(join(source, 'Procfile'), `web: python3 notes.py ${path}\n`);
    await deploy(ash, app, source);
  }

  /** Waits for the first backup of a new schedule. */
  async function schedule(...words: string[]): Promise<BackupResource> {
    const { id } = await ash.json<{ id: string }>(['backups:schedule', ...words, ...LATER], SECRETS);
    const first = async () =>
      (await ash.call<BackupResource[]>('/kith/backups')).find(({ schedule }) => schedule === id);
    const backup = await eventually(first, WAIT);
    expect(backup).toMatchObject({ status: 'succeeded', error: null });
    return backup;
  }

  async function changeVolume(): Promise<Tree> {
    const top = await volumeOn(ash);
    changeTree(top, random);
    await notes('/add');
    return readTree(top);
  }

  async function expectVolume(peer: Peer, tree: Tree, rows: Rows): Promise<void> {
    await formationMet(peer, APP, 1);
    expectRows(await notesOf(peer)(), rows);
    expect(readTree(await volumeOn(peer))).toEqual(tree);
  }

  /** @param save returns the command that restores */
  async function tripOfVolume(save: () => Promise<string[]>): Promise<void> {
    const tree = await changeVolume();
    const [restore, rows] = await whileWriting(notes, save);
    await changeVolume();
    await kith(...restore, '--confirm', 'data');
    await expectVolume(ash, tree, rows);
  }

  async function tripOfDatabase(save: () => Promise<string[]>): Promise<void> {
    const url = await urlOn(ash);
    await changeDatabase(url, random);
    const saved = await readDatabase(url);
    const restore = await save();
    await changeDatabase(url, random);
    await kith(...restore, '--confirm', APP);
    expect(await readDatabase(await urlOn(ash))).toEqual(saved);
  }

  beforeAll(async () => {
    for (const folder of [nas, library]) mkdirSync(folder);
    bucket = started.use(await startBucket(random.pick(['/bucket', '/storage/v1/s3/bucket']))).url;
    await kith('apps:create', APP, '--no-remote', '--buildpack', 'procfile');
    await kith('addons:create', 'kith-postgresql', '--wait', ...OF_APP);
    await kith('volumes:create', 'data', ...OF_APP);
    await kith('volumes:mount', 'data', 'web:/app/data', ...OF_APP);
    await Promise.all([deployNotes(APP, `data/${NOTES}`), deployNotes('jotter', NOTES)]);
    plantTree(await volumeOn(ash), random);
    plantTree(library, random);
    await plantDatabase(await urlOn(ash), random);
  }, START_MS);

  test('an archive gives back a volume', async () => {
    const file = join(cluster.dir, 'data.tar.zst');
    await tripOfVolume(async () => {
      await kith('volumes:backup', 'data', '-o', file, ...OF_APP);
      return ['volumes:restore', 'data', file, ...OF_APP];
    });
  });

  test('restic gives back a volume in use', async () => {
    await tripOfVolume(async () => [
      'backups:restore',
      (await schedule('volume', 'data', '--to', nas, ...OF_APP)).id,
    ]);
  });

  test('a bucket gives back a volume', async () => {
    const target = ['--to', `${bucket}/volumes`, '--engine', random.pick(['restic', 'archive'])!];
    await tripOfVolume(async () => [
      'backups:restore',
      (await schedule('volume', 'data', ...target, ...OF_APP)).id,
    ]);
  });

  test('a dump gives back a database', async () => {
    const file = join(cluster.dir, 'shop.dump');
    await tripOfDatabase(async () => {
      await kith('pg:backups:download', '-o', file, ...OF_APP);
      return ['pg:backups:restore', file, ...OF_APP];
    });
  });

  test('a scheduled backup gives back a database, and the trash what it replaced', async () => {
    const url = await urlOn(ash);
    const saved = await readDatabase(url);
    const { id } = await schedule('database', '--to', random.pick([nas, `${bucket}/rows`])!, ...OF_APP);
    await changeDatabase(url, random);
    const changed = await readDatabase(url);
    await kith('backups:restore', id, '--confirm', APP);
    expect(await readDatabase(await urlOn(ash))).toEqual(saved);
    // The newest comes first.
    const { copies } = await ash.call<OtherCopiesResource>('/kith/copies/others');
    await kith('backups:restore', copies.find(({ replaced }) => replaced)!.id, '--confirm', APP);
    expect(await readDatabase(await urlOn(ash))).toEqual(changed);
  });

  test("the trash gives back an ended dyno's rows, after later dynos with empty databases", async () => {
    const jotted = notesOf(ash, 'jotter');
    await jotted('/write');
    const rows = await jotted('/rest');
    let oldest: string | undefined;
    for (const count of [1, 2, 3]) {
      await kith('ps:restart', '-a', 'jotter');
      await expect.poll(() => copiesOf(ash, 'jotter'), { timeout: WAIT_MS }).toHaveLength(count);
      oldest ??= (await copiesOf(ash, 'jotter'))[0];
      await formationMet(ash, 'jotter', 1);
    }
    await kith('backups:restore', oldest!, '-a', 'jotter');
    await formationMet(ash, 'jotter', 1);
    expect(await jotted()).toBe(rows);
    await kith('apps:destroy', 'jotter', '--confirm', 'jotter');
  });

  test("the trash gives back a destroyed app's volume and database", async () => {
    const tree = await changeVolume();
    await changeDatabase(await urlOn(ash), random);
    const [database, rows] = [await readDatabase(await urlOn(ash)), await notes()];
    await kith('apps:destroy', APP, '--confirm', APP);
    await kith('apps:restore', APP);
    await expectVolume(ash, tree, [rows, rows]);
    expect(await readDatabase(await urlOn(ash))).toEqual(database);
  });

  test('a host folder gets its missing files, and keeps its database and repository', async () => {
    await kith('folders:add', 'library', library, '--backup');
    const saved = readTree(library);
    const [{ id }, rows] = await withNotes(library, (notes) =>
      whileWriting(notes, () => schedule('cluster', '--to', nas)),
    );
    const restore = (...flags: string[]) => kith('backups:restore', id, '--folder', 'library', ...flags);
    changeTree(library, random);
    const later = await withNotes(library, (notes) => notes('/add'));
    const changed = readTree(library);
    await restore();
    const missing = Object.entries(saved).filter(([path]) => !path.startsWith(GIT));
    expect(withoutNames(readTree(library))).toEqual(
      withoutNames({ ...Object.fromEntries(missing), ...changed }),
    );
    expect(await withNotes(library, (notes) => notes())).toBe(later);

    await restore('--path', NOTES, '--overwrite', '--confirm', 'library');
    expectRows(await withNotes(library, (notes) => notes()), rows);

    emptyTree(library);
    await restore();
    expect(readTree(library)).toEqual(saved);
    expectRows(await withNotes(library, (notes) => notes()), rows);
  });

  test("the cluster's backup gives a new host everything", async () => {
    const fresh = cluster.stranger('fresh');
    const target = `${bucket}/home`;
    await changeDatabase(await urlOn(ash), random);
    changeTree(library, random);
    const [tree, folder] = [await changeVolume(), readTree(library)];
    const database = await readDatabase(await urlOn(ash));
    const [{ schedule: made }, rows] = await whileWriting(notes, () => schedule('cluster', '--to', target));
    await changeVolume();
    await changeDatabase(await urlOn(ash), random);
    await kith('backups:run', made, '--verify');
    ash.kill();
    emptyTree(library);

    await fresh.start();
    await fresh.kith(['networks:allow', '127.0.0.1']);
    const said = await fresh.kith(['cluster:restore', target], SECRETS);
    await expectVolume(fresh, tree, rows);
    expect(await readDatabase(await urlOn(fresh))).toEqual(database);
    await fresh.kith(['folders:add', 'library', library]);
    await fresh.kith(/backups:restore \w+ --folder library/.exec(said)![0].split(' '));
    expect(readTree(library)).toEqual(folder);
  });
}

async function whileWriting<T>(notes: Notes, save: () => Promise<T>): Promise<[T, Rows]> {
  const least = await notes('/write');
  const result = await save();
  return [result, [least, await notes('/rest')]];
}

/** Runs a program outside Kith on the folder's database. Like a crash, its end leaves the journal. */
async function withNotes<T>(folder: string, work: (notes: Notes) => Promise<T>): Promise<T> {
  const port = await freePort();
  const env = { ...process.env, PORT: String(port) };
  const child = spawn('python3', [SCRIPT, join(folder, NOTES)], { env, stdio: 'ignore' });
  const ended = once(child, 'exit');
  const ask = async (path: string) => (await fetch(`http://127.0.0.1:${port}${path}`)).text();
  try {
    return await work(async (path = '/') => rowsIn(await eventually(() => ask(path))));
  } finally {
    child.kill();
    await ended;
  }
}

function rowsIn(page: string): number {
  expect(page).toMatch(/^\d+$/);
  return Number(page);
}

function expectRows(rows: number, [least, most]: Rows): void {
  expect(rows).toBeGreaterThanOrEqual(least);
  expect(rows).toBeLessThanOrEqual(most);
}

/** A name that returns may join a file that has stayed, or get its own copy. */
function withoutNames(tree: Tree): Tree {
  return Object.fromEntries(Object.entries(tree).map(([path, entry]) => [path, { ...entry, names: [] }]));
}
