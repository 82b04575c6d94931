import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { must, run } from '../../lib/kith.ts';
import { JOB_MS, LibraryLab, PASSPHRASE, type Cost } from '../../netlab/library/library-lab.ts';
import { bytesOf } from '../../netlab/library/photos.ts';
import type { Finding } from '../report.ts';
import { digits, spread } from '../stats.ts';

export type LibrarySizes = {
  readonly quick: boolean;
  /** Numbers of files, with commas between them. */
  readonly files?: string;
  readonly repeats?: string;
};

/** restic alone pauses no app. */
type Sample = Omit<Cost, 'pauseMs'> & { readonly pauseMs?: number };

const USUAL = { files: '20000,200000', repeats: '3' } as const;
const QUICK = { files: '2000', repeats: '1' } as const;
const COLUMNS = [
  'Time, s',
  'CPU, s',
  'Read from disk, %',
  'Read in all, MB',
  'Written, MB',
  "App's pause, s",
  'Memory, MB',
];
const ALONE = { first: 'The same with restic alone', night: 'A night with restic alone' } as const;
const NIGHT = 'A night without changes';

/** Measures what backups, restore points and reboots cost with a photo library, beside restic alone. */
export async function benchLibrary(options: LibrarySizes): Promise<Finding> {
  const usual = options.quick ? QUICK : USUAL;
  const tables: string[] = [];
  for (const files of (options.files ?? usual.files).split(',')) {
    await using library = await LibraryLab.furnish({ files: Number(files), hosts: 2, hasDocker: false });
    try {
      tables.push(report(library, await measure(library, Number(options.repeats ?? usual.repeats))));
    } catch (cause) {
      const folder = mkdtempSync(join(tmpdir(), 'kith-library-'));
      library.saveOwnLogs(folder);
      throw new Error(`The benchmark failed. Its logs are in ${folder}`, { cause });
    }
  }
  return tables.join('\n\n');
}

async function measure(
  library: LibraryLab,
  repeats: number,
): Promise<ReadonlyMap<string, readonly Sample[]>> {
  const rows = new Map<string, readonly Sample[]>();
  const add = (name: string, sample: Sample): void => {
    process.stdout.write(`  ${rowOf(library, name, [sample])}\n`);
    rows.set(name, [...(rows.get(name) ?? []), sample]);
  };
  const time = async (name: string, job: () => Promise<unknown>): Promise<void> =>
    add(name, await library.measure(job));
  // A test restore would fall into one of the measurements.
  await library.sound.kith('protection:set', 'test-days=0');
  await time('The first backup', () => library.firstBackup());
  await resticAlone(library, 'init');
  const backUpAlone = async (): Promise<Sample> => resticAlone(library, 'backup', await library.folder());
  add(ALONE.first, await backUpAlone());
  // The policy may need a night to give up its backup on the system disk.
  await library.measure(() => library.night());
  for (let done = 0; done < repeats; done += 1) {
    await time(NIGHT, () => library.night());
    add(ALONE.night, await backUpAlone());
  }
  await time(`A search in ${repeats + 2} backups`, () => library.find('videos/0.mp4'));
  for (let done = 0; done < repeats; done += 1)
    await time('A restore point', () => library.kith('updates:backup'));
  await time('The first copy, verified', () => library.addHost());
  // A volume waits a minute before it returns, so there are fewer of these.
  for (let done = 0; done < repeats / 2; done += 1)
    await time('A reboot and the return home', () => library.reboot());
  return rows;
}

async function resticAlone({ lab, disks }: LibraryLab, ...args: readonly string[]): Promise<Sample> {
  const env = {
    RESTIC_REPOSITORY: join(disks.usb, 'alone'),
    RESTIC_PASSWORD: PASSPHRASE,
    RESTIC_CACHE_DIR: join(disks.of(lab.first), 'cache'),
  };
  const diskUse = await disks.watch(lab.hosts);
  const script = join(import.meta.dirname, 'restic-alone.py');
  const { stdout } = must(await run('python3', [script, ...args], { env, withinMs: JOB_MS }));
  return { ...(JSON.parse(stdout) as Sample), ...(await diskUse()) };
}

function report(library: LibraryLab, rows: ReadonlyMap<string, readonly Sample[]>): string {
  const title = `${library.photos.count.toLocaleString('en')} files, ${digits(bytesOf(library.photos) / 1e6)} MB`;
  const alone = rows.get(ALONE.night) ?? [];
  const ratios = (rows.get(NIGHT) ?? []).map(({ cpuMs }, at) => cpuMs / (alone[at]?.cpuMs ?? Number.NaN));
  return [
    `| ${[title, ...COLUMNS].join(' | ')} |`,
    `|${' --- |'.repeat(COLUMNS.length + 1)}`,
    ...[...rows].map(([name, samples]) => rowOf(library, name, samples)),
    '',
    `A night without changes takes ${spread(ratios)} times the CPU time of restic alone.`,
  ].join('\n');
}

function rowOf({ photos }: LibraryLab, name: string, samples: readonly Sample[]): string {
  const cell = (key: keyof Sample, unit: number): string => {
    const values = samples.flatMap((sample) => sample[key] ?? []);
    return values.length === 0 ? '' : spread(values.map((value) => value / unit));
  };
  const cells = [
    cell('ms', 1_000),
    cell('cpuMs', 1_000),
    cell('diskReadBytes', bytesOf(photos) / 100),
    cell('readBytes', 1e6),
    cell('writtenBytes', 1e6),
    cell('pauseMs', 1_000),
    cell('peakBytes', 1e6),
  ];
  return `| ${[name, ...cells].join(' | ')} |`;
}
