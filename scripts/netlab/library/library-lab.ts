import { renameSync } from 'node:fs';
import { join } from 'node:path';
import type { BackupResource, BackupScheduleResource } from '../../../src/api/data/backup.ts';
import { SEARCH_SECONDS, type FileSearchResource } from '../../../src/api/files/file-types.ts';
import { builtLauncher } from '../../lib/built-kith.ts';
import { kith, must } from '../../lib/kith.ts';
import { Clients } from '../databases/clients.ts';
import { backUp } from '../files/backups.ts';
import { FilesLab } from '../files/files-lab.ts';
import { foldersOf } from '../files/folders.ts';
import { ROUTER } from '../files/notes-session.ts';
import type { LabHost } from '../host.ts';
import { Lab } from '../lab.ts';
import { monotonicMs } from '../laptop/plan.ts';
import { until } from '../until.ts';
import { LargeDisks, type DiskUse } from './disks.ts';
import { Meter, type Used } from './meter.ts';
import { bytesOf, createPhotos, planPhotos, type Photos } from './photos.ts';

export type LibraryOptions = { readonly files: number; readonly hosts: number; readonly hasDocker: boolean };

/** What one job has cost all hosts together, with the work that followed it. */
export type Cost = Used &
  DiskUse & {
    readonly ms: number;
    readonly peakBytes: number;
    /** The longest time in which the app answered no visitor. */
    readonly pauseMs: number;
  };

/** The longest wait for one job. */
export const JOB_MS = 3_600_000;
export const PASSPHRASE = 'a made-up passphrase';
const VISIT_MS = 200;
/** The hosts are at rest when they use less than a tenth of a core for this long. */
const REST_MS = 2_000;
/** A build needs 1 GiB free, but a third of such a disk is its reserve. */
const SYSTEM_BYTES_MIN = 1.3e9;

/** The app of `FilesLab` with a photo library in its volume, on hosts whose system disks are too small for that. */
export class LibraryLab extends FilesLab {
  readonly disks: LargeDisks = new LargeDisks(this.lab.dir);
  readonly systemBytes: number;
  photos: Photos;
  readonly #visitors = new Clients('visits');

  private constructor(lab: Lab, { files }: LibraryOptions) {
    super(lab, new Clients('notes'));
    this.photos = planPhotos(files);
    this.systemBytes = Math.max(bytesOf(this.photos) * 0.9, SYSTEM_BYTES_MIN);
  }

  /** Only the first host runs, until `addHost`. */
  static async furnish(options: LibraryOptions): Promise<LibraryLab> {
    const { hosts, hasDocker } = options;
    const lab = await Lab.open({ hosts, seed: 0, startsOff: true, ...(hasDocker && { hasDocker }) });
    await using guard = new AsyncDisposableStack();
    const library = guard.use(new LibraryLab(lab, options));
    await library.#furnish();
    guard.move();
    return library;
  }

  override get running(): readonly LabHost[] {
    return super.running.filter(({ hasAgent }) => hasAgent);
  }

  get target(): string {
    return join(this.disks.usb, 'kith');
  }

  /** The folder of the app's volume on the first host. */
  async folder(): Promise<string> {
    const { first } = this.lab;
    const [volume] = await this.volumes(first);
    return until("the volume's folder", () => foldersOf(first, volume?.id ?? '-')[0]);
  }

  async withPassphrase(...args: readonly string[]): Promise<string> {
    const options = {
      program: builtLauncher(),
      withinMs: JOB_MS,
      env: { KITH_BACKUP_PASSPHRASE: PASSPHRASE },
    };
    return must(await kith(this.lab.first.dir, args, options)).stdout;
  }

  schedules(): Promise<readonly BackupScheduleResource[]> {
    return this.sound.api('GET', '/kith/backup-schedules');
  }

  /** Schedules the cluster's backup to the USB disk, and waits for its first run. */
  async firstBackup(): Promise<void> {
    await this.withPassphrase('backups:schedule', 'cluster', '--to', `${this.lab.first.name}:${this.target}`);
    const find = async (): Promise<BackupResource | undefined> =>
      (await this.sound.api<readonly BackupResource[]>('GET', '/kith/backups')).find(
        ({ type, location }) => type === 'cluster' && location.endsWith(this.target),
      );
    const { error } = await until('the first backup', find, 1_000, JOB_MS);
    if (error !== null) throw new Error(`The first backup failed: ${error}`);
  }

  /** Runs every schedule that has a running host as its target, as a night would. */
  async night(): Promise<void> {
    for (const { id, location, inherited } of await this.schedules()) {
      if (!this.running.some(({ name }) => location.split(':')[0] === name)) continue;
      await backUp(this, id, JOB_MS).catch(async (error: unknown) => {
        if (inherited !== true) throw error;
        // The policy may learn only now that the library has outgrown the system disk.
        const hasEnded = async (): Promise<boolean> =>
          (await this.schedules()).every((each) => each.id !== id);
        await until(`the policy to end its schedule after "${String(error)}"`, hasEnded, 500);
        this.remark(`The policy has ended its backup to ${location}`);
      });
    }
  }

  /** Searches the volume and all its backups to their ends. */
  async find(name: string): Promise<FileSearchResource['files']> {
    const said = await this.kith('backups', '--find', name, '--seconds', `${SEARCH_SECONDS.long}`, '--json');
    const { files, unsearched } = JSON.parse(said) as FileSearchResource;
    if (unsearched.length > 0) throw new Error(`The search is incomplete: ${JSON.stringify(unsearched)}`);
    return files;
  }

  /** Waits for the live copy, and verifies it at once. Otherwise the slow verification would read during every job. */
  async addHost(): Promise<void> {
    await this.lab.joinOthers();
    await this.ready(JOB_MS);
    await this.kith('volumes:replicate', 'data', '--verify');
  }

  async shutDown(host: LabHost): Promise<void> {
    host.signal('SIGTERM', 'agent');
    await until(`${host.name} to shut down`, () => !host.hasAgent, 100, JOB_MS);
    host.powerOff();
  }

  /** Reboots the first host, and waits until it serves the app again. */
  async reboot(): Promise<void> {
    const { first, hosts } = this.lab;
    const hasCopy = hosts.every(({ hasAgent }) => hasAgent) && hosts.length > 1;
    await this.shutDown(first);
    if (hasCopy && (await this.volumes()).some(({ peer }) => peer.id === first.peer))
      this.remark('The volume did not move to its copy');
    await first.start();
    const isHome = async (): Promise<boolean> =>
      (await this.volumes(first)).every(({ peer, state }) => peer.id === first.peer && state === 'ready') &&
      (!hasCopy || (await this.ready(0)).writer === first);
    await until('the return home', isHome, 500, JOB_MS);
    await until('the app', () => this.ask('visit'), 500, JOB_MS);
  }

  /** Does a job, and waits until the hosts are at rest again. */
  async measure(job: () => Promise<unknown>): Promise<Cost> {
    const { hosts } = this.lab;
    const diskUse = await this.disks.watch(hosts);
    using meter = new Meter(hosts);
    const began = monotonicMs();
    await job();
    const ms = (await this.#rest(meter)) - began;
    const { used, peakBytes } = meter;
    const answers = [began, ...this.#visitors.acks(began).map(({ endedAt }) => endedAt), monotonicMs()];
    const gapMs = answers.reduce((most, at, index) => Math.max(most, at - (answers[index - 1] ?? at)), 0);
    return { ...used, ...(await diskUse()), ms, peakBytes, pauseMs: Math.max(0, gapMs - VISIT_MS) };
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    this.#visitors[Symbol.dispose]();
    await super[Symbol.asyncDispose]();
  }

  /** Returns when the rest began. */
  async #rest(meter: Meter): Promise<number> {
    const isResting = async (): Promise<number | false> => {
      const [since, before] = [monotonicMs(), meter.used];
      await this.lab.hold(REST_MS);
      return (
        meter.used.cpuMs - before.cpuMs < (REST_MS / 10) * this.running.length && !meter.hasRestic && since
      );
    };
    return until('the hosts to come to rest', isResting, 0, JOB_MS);
  }

  async #furnish(): Promise<void> {
    const { first, hosts } = this.lab;
    await this.disks.plugUsb();
    for (const host of hosts) await this.disks.format(host, this.systemBytes);
    const old = join(this.disks.of(first), 'library');
    const deploy = async (): Promise<void> => {
      await first.start();
      await this.deploy({ files: 20, databaseBytes: 2e6, isTied: false });
    };
    await Promise.all([createPhotos(old, this.photos), deploy()]);
    // A rename cannot cross the bind mount.
    renameSync(old, join(this.disks.of(first), (await this.folder()).slice(first.dir.length), 'library'));
    for (const { name, network } of hosts)
      this.#visitors.add(network, [{ name, url: ROUTER, timeoutMs: null, pauseMs: VISIT_MS }]);
    await this.#visitors.written(first.name);
  }
}
