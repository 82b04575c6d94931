import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { digits } from '../../bench/stats.ts';
import { seconds } from '../databases/verdict.ts';
import { APP_SOURCE } from '../files/folders.ts';
import { print } from '../share-rounds.ts';
import { addAlbums, mustHaveAlbums, restoreAlbums } from './albums.ts';
import { burn, cutPower, finishRestore, mustBeRestored, restoreSmallApp, SMALL_APP } from './fire.ts';
import { JOB_MS, LibraryLab, type Cost, type LibraryOptions } from './library-lab.ts';
import { bytesOf, tagPhoto } from './photos.ts';

type Step = {
  readonly name: string;
  readonly run: (library: LibraryLab) => Promise<unknown>;
  /** Is not measured. */
  readonly prepare?: (library: LibraryLab) => Promise<unknown>;
  /** It may read and write the whole library. Later steps need it, so its failure ends the lab. */
  readonly isFull?: true;
  /** How often a backup may have to go through the names, because files change under it. */
  readonly attempts?: number;
  readonly needsCopy?: true;
  readonly needsDocker?: true;
};

/** What any other step may use: this share of the library's bytes, some more for each name, and a fixed amount. */
const SHARE_MAX = 0.02;
const LIMITS = [
  // Linux may drop the inodes and folders from its cache before each walk, which then reads about 500 bytes for a name.
  { key: 'diskReadBytes', verb: 'read from the disks at most', perName: 3_000, fixed: 20e6 },
  // Each of restic's passes reads its index and its cached folders. The agent reads its code, and /proc all the time.
  { key: 'readBytes', verb: 'read in all at most', perName: 3_500, fixed: 200e6 },
  { key: 'writtenBytes', verb: 'write at most', perName: 500, fixed: 50e6 },
] as const;
const WRITE_MS = 400;
const TAG_MS = 200;

const STEPS: readonly Step[] = [
  { name: 'the first backup', isFull: true, run: (library) => library.firstBackup() },
  { name: 'a test restore', isFull: true, run: testRestore },
  { name: 'a search for a deleted file', run: findDeleted },
  { name: 'the first copy, verified', isFull: true, needsCopy: true, run: (library) => library.addHost() },
  {
    name: 'the first backup from the copy',
    isFull: true,
    needsCopy: true,
    run: (library) => library.night(),
  },
  { name: 'a night with a tagger', attempts: 3, run: nightWithTagger },
  { name: 'a night with SQLite and uploads', attempts: 3, run: busyNight },
  { name: 'an update with a restore point', run: update },
  { name: 'a reboot and the return home', run: (library) => library.reboot() },
  { name: "a night without the copy's host", needsCopy: true, run: nightWithoutCopy },
  { name: 'a night without changes', run: (library) => library.night() },
  { name: 'a fire, until the small app serves', isFull: true, prepare: burn, run: restoreSmallApp },
  { name: 'the restore after a power cut', isFull: true, prepare: cutPower, run: finishRestore },
  { name: 'the restore of the host folder', isFull: true, needsDocker: true, run: restoreAlbums },
];

/** Takes a large library through ordinary events, and restores it after a fire. Returns whether all went well. */
export async function playLibrary(
  options: LibraryOptions & { readonly logs: string | undefined },
): Promise<boolean> {
  const began = performance.now();
  await using library = await LibraryLab.furnish(options);
  using logs = new DisposableStack();
  logs.defer(() => options.logs !== undefined && library.saveOwnLogs(options.logs));
  // A real library exceeds the default budget, so its test restores only a sample.
  await library.sound.kith('protection:set', 'test-budget=1G');
  await library.deploy({ files: 20, databaseBytes: 1e5, isTied: false }, SMALL_APP);
  if (options.hasDocker) await addAlbums(library);
  const { count, videos } = library.photos;
  const limits = LIMITS.map(({ key, verb, perName, fixed }) => {
    const bytes = bytesOf(library.photos) * SHARE_MAX + count * perName + fixed;
    return { key, bytes, text: `An event may ${verb} ${mb(bytes)}` };
  });
  const about = `${count.toLocaleString('en')} photos and ${videos} videos, ${mb(bytesOf(library.photos))}`;
  print(
    true,
    `${about}, set up in ${seconds(performance.now() - began)}`,
    limits.map(({ text }) => text),
  );
  let isOk = true;
  for (const step of STEPS) {
    if ((step.needsCopy && options.hosts === 1) || (step.needsDocker && !options.hasDocker)) continue;
    try {
      await step.prepare?.(library);
      const cost = await library.measure(() => step.run(library));
      // What the disks deliver must stay below one reading of the videos, however many attempts there are.
      const broken = limits.flatMap(({ key, bytes, text }) =>
        !step.isFull && cost[key] > bytes * (key === 'diskReadBytes' ? 1 : (step.attempts ?? 1)) ? text : [],
      );
      const notes = [...library.remarks.splice(0), ...broken];
      isOk = print(broken.length === 0, `${step.name}: ${describe(cost, step)}`, notes) && isOk;
    } catch (error) {
      isOk = print(false, step.name, [String(error)]);
      if (step.isFull) return false;
    }
  }
  const problems = await Promise.all([
    mustBeRestored(library),
    options.hasDocker && mustHaveAlbums(library),
  ]).then(
    () => [],
    (error: unknown) => [String(error)],
  );
  const end = `every name and byte is restored; the lab took ${seconds(performance.now() - began)}`;
  return print(problems.length === 0, end, problems) && isOk;
}

/** Otherwise the scheduled one would begin during a later step. */
async function testRestore(library: LibraryLab): Promise<void> {
  for (const { id, location } of await library.schedules())
    if (location.endsWith(library.target)) await library.withPassphrase('backups:run', id, '--verify');
}

async function findDeleted(library: LibraryLab): Promise<void> {
  const videos = library.photos.videos - 1;
  const path = `library/videos/${videos}.mp4`;
  rmSync(join(await library.folder(), path));
  library.photos = { ...library.photos, videos };
  const files = await library.find(path);
  if (!files.some(({ name, state }) => name === path && state === 'missing'))
    throw new Error(`Expected "${path}" as missing, got ${JSON.stringify(files)}`);
}

async function nightWithTagger(library: LibraryLab): Promise<void> {
  const top = join(await library.folder(), 'library');
  const tagNext = (): void => {
    const { tagged, count } = library.photos;
    if (tagged === count) return;
    tagPhoto(top, tagged);
    library.photos = { ...library.photos, tagged: tagged + 1 };
  };
  using tagger = new DisposableStack();
  tagger.use(setInterval(tagNext, TAG_MS));
  await library.night();
  library.remark(`${library.photos.tagged} photos were edited`);
}

async function busyNight(library: LibraryLab): Promise<void> {
  using writers = new DisposableStack();
  writers.use(library.startWriters(WRITE_MS));
  await library.written();
  await library.night();
  library.remark(`${library.clients.acks().length} commits, a fifth of them with an upload`);
}

async function update(library: LibraryLab): Promise<void> {
  await library.kith('updates:backup');
  await library.kith('builds:create', '--source', APP_SOURCE);
  await library.kith('ps:wait');
}

async function nightWithoutCopy(library: LibraryLab): Promise<void> {
  const holder = library.lab.host(1);
  await library.shutDown(holder);
  try {
    await library.night();
  } finally {
    await holder.start();
  }
  await library.ready(JOB_MS);
}

function describe(
  { ms, cpuMs, readBytes, diskReadBytes, writtenBytes, pauseMs, peakBytes }: Cost,
  { prepare }: Step,
): string {
  return [
    seconds(ms),
    `CPU ${seconds(cpuMs)}`,
    `read ${mb(diskReadBytes)} from the disks and ${mb(readBytes)} in all`,
    `wrote ${mb(writtenBytes)}`,
    // After the fire, the app is down until the restore ends.
    ...(prepare === undefined ? [`pause ${seconds(pauseMs)}`] : []),
    `memory ${mb(peakBytes)}`,
  ].join(', ');
}

function mb(bytes: number): string {
  return `${digits(bytes / 1e6)} MB`;
}
