/*
 * The process runtime runs dynos as host processes, inside bubblewrap if it is available (sandbox.ts). Their parent is
 * the keeper (agent/dynos/runtimes/keeper/main.ts), a separate process that outlives the agent.
 *
 * Each dyno gets a cgroup if the agent may create one (cgroups.ts). Otherwise it is limited by rlimits and by the
 * keeper's memory checks (agent/dynos/runtimes/keeper/memory-use.ts). Exec commands (enter.ts) and file copies (copy-out.ts)
 * enter the dyno's namespaces as its user, so its symlinks cannot reach anything that the dyno could not. All dynos
 * that mount a volume run as the owner of its files (volumes.ts).
 */
import { createHash } from 'node:crypto';
import { mkdir, realpath } from 'node:fs/promises';
import { join } from 'node:path';
import type { Duplex, Readable } from 'node:stream';
import type { Logger } from 'pino';
import { messageOf, PlatformError } from '../../../../src/errors.ts';
import type { DynoId } from '../../../../src/ids.ts';
import type {
  DynoPort,
  DynoSpec,
  DynoStats,
  ExecSession,
  ExecSpec,
  FoundDyno,
  IsolatedSpec,
  LeftFiles,
  Runtime,
  RuntimeEvent,
  SlugDoubt,
} from '../../../../src/interfaces/runtime.ts';
import type { SlugFiles } from '../../../../src/interfaces/slug-files.ts';
import { splitsOutput } from '../../lib/splits-output.ts';
import { Tasks } from '../../../lib/waiting/tasks.ts';
import { DynoFreezer } from '../freezing/dyno-freezer.ts';
import { foldersOf, processWriter } from '../freezing/process-writer.ts';
import type { DynoRecord } from '../keeper/protocol.ts';
import { Cgroups } from './cgroups.ts';
import { DynoPlaces, mustBeSlug, type ProcessParts } from './dyno-places.ts';
import { makeDynosDir, removeDynosDirs } from './dynos-dir.ts';
import type { KeeperClient } from './keeper-client.ts';
import { KeeperLink } from './keeper-link.ts';
import { Inside, notRunning } from './inside.ts';
import { addressOf, KnownDynos } from './known-dynos.ts';
import { launchOf } from './launch.ts';
import { ownLoopback } from './own-loopback.ts';
import { DynoPorts } from './dyno-ports.ts';
import { limitsSentence, openSandbox, ownerMarker } from './sandbox.ts';
import { SlugStore } from './slug-store.ts';
import { StatsReader } from './stats.ts';
import { SLUG_UID, Users } from './users.ts';
import { findDevices } from '../lib/devices.ts';
import { examineCgroups } from './examine-cgroups.ts';
import type { Setbacks } from '../../../../src/interfaces/setbacks.ts';
import type { Problem } from '../../../../src/monitoring/problems/problem-types.ts';
import { runInIsolatedSandbox } from './run-isolated.ts';
import type { FileScan } from '../../../../src/lib/reports/unkept-data.ts';
import { leftDynos, sparedDynos } from '../../../lib/spared-dynos.ts';
import { leftProcessFiles, scanLeftProcessFiles, scanProcessFiles } from './own-files.ts';
import { Chores } from '../../../lib/chores/chores.ts';
import { followResolver } from './follow-resolver.ts';
import { setBulkGroup } from '../../../lib/processes/as-bulk.ts';

export type ProcessRuntimeOptions = {
  /** The peer's data directory. */ readonly dir: string;
  readonly log: Logger;
  readonly setbacks?: Setbacks;
  readonly bubblewrap?: 'auto' | 'off';
  readonly cgroups?: 'auto' | 'off';
  /** Keeps other computers away from exactly these ports. It does not reject. */
  readonly closePorts?: (ports: ReadonlySet<number>) => Promise<void>;
};

/** Delay before replacing a slug's spare copy, so that its dynos can boot first. */
const RESPARE_MS = 3_000;
const NO_SETBACKS: Setbacks = { failed: () => {}, succeeded: () => {} };

/** Opens the process runtime with the strongest isolation that this host supports. */
export async function openProcessRuntime(options: ProcessRuntimeOptions): Promise<Runtime> {
  await mkdir(options.dir, { recursive: true, mode: 0o700 });
  const dir = await realpath(options.dir);
  const log = options.log.child({ component: 'runtime' });
  const owner = createHash('sha256').update(dir).digest('hex').slice(0, 16);
  const isRoot = process.getuid?.() === 0;
  const inside = await makeDynosDir(dir, owner, false);
  const sandbox = await openSandbox(options.bubblewrap ?? 'auto', inside, isRoot, log);
  const dynosDir = await makeDynosDir(dir, owner, isRoot && sandbox.kind === 'none');
  const slugs = await SlugStore.open(join(dir, 'slugs'), isRoot ? SLUG_UID : null);
  const users = isRoot ? new Users() : null;
  const cgroups = options.cgroups === 'off' ? null : await Cgroups.open(owner, isRoot);
  return await ProcessRuntime.open(
    { dir, owner, dynosDir, sandbox, cgroups, slugs, users, log, closePorts: options.closePorts },
    options.setbacks,
  );
}

type Parts = ProcessParts & {
  readonly log: Logger;
  readonly closePorts: ProcessRuntimeOptions['closePorts'];
};

class ProcessRuntime implements Runtime {
  readonly kind = 'process';
  readonly freezer = new DynoFreezer();
  readonly #parts: Parts;
  readonly #tasks: Tasks;
  readonly #ports = new DynoPorts();
  readonly #dynos = new KnownDynos();
  readonly #stats = new StatsReader();
  readonly #link: KeeperLink;
  readonly #inside: Inside;
  readonly #places: DynoPlaces;
  readonly #closer = new AbortController();
  /** Dynos whose client wants attach frames and has not attached yet. */
  readonly #split = new Set<DynoId>();
  readonly #respares = new Map<string, NodeJS.Timeout>();
  #handler: (event: RuntimeEvent) => void = () => {};

  private constructor(parts: Parts, setbacks: Setbacks | undefined) {
    const tasks = new Tasks(parts.log, setbacks);
    this.#parts = parts;
    this.#tasks = tasks;
    this.#places = new DynoPlaces(parts);
    this.#link = new KeeperLink({
      dir: parts.dir,
      marker: ownerMarker(`${parts.owner}/`),
      onEvent: (event) => {
        this.#inside.onEvent(event);
        this.#emit(this.#dynos.eventsOf(event));
      },
      onRegained: (client, kept) => this.#onRegained(client, kept),
      onAvailable: (on, reason) => this.#handler({ tag: 'available', on, reason }),
      tasks,
      log: parts.log,
    });
    this.#inside = new Inside(this.#link, parts.cgroups, tasks);
    followResolver(
      { running: () => this.#dynos.allRunning(), filesOf: (dyno) => this.#places.filesOf(dyno) },
      new Chores({ log: parts.log, setbacks: setbacks ?? NO_SETBACKS, closing: this.#closer.signal }),
    );
  }

  static async open(parts: Parts, setbacks: Setbacks | undefined): Promise<ProcessRuntime> {
    const runtime = new ProcessRuntime(parts, setbacks);
    const records = await runtime.#link.list();
    for (const record of records.filter(({ exited }) => exited === null)) {
      runtime.#addWriter(record, await foldersOf(record, runtime.#places.filesOf(record.dyno)));
    }
    await runtime.freezer.releaseAll((err) => parts.log.warn({ err }, 'could not thaw a dyno'));
    const kept = new Set(records.map((record) => record.dyno)).union(await sparedDynos(parts.dir));
    runtime.#tasks.run('clean up after exited dynos', await runtime.#places.findLeftovers(kept));
    setBulkGroup((await parts.cgroups?.makeBulk().catch(() => null)) ?? null);
    await parts.cgroups?.keepOwnMemory();
    return runtime;
  }

  get lacksNamespaces(): boolean {
    return this.#parts.sandbox.kind === 'none';
  }

  get isolation(): string {
    const { sandbox, cgroups } = this.#parts;
    return `${sandbox.isolation}; ${limitsSentence(cgroups, sandbox)}`;
  }

  get closesPorts(): boolean {
    return this.#parts.closePorts !== undefined;
  }

  get internalHost(): string {
    return ownLoopback(this.#parts.owner);
  }

  runIsolated(spec: IsolatedSpec, signal: AbortSignal): Promise<string> {
    return runInIsolatedSandbox(this.#parts, spec, signal);
  }

  pausedMs(dyno: DynoId): number {
    return this.freezer.pausedMs(dyno);
  }

  onEvent(handler: (event: RuntimeEvent) => void): void {
    this.#handler = handler;
  }

  async list(lastSeq: (dyno: DynoId) => number): Promise<readonly FoundDyno[]> {
    const records = await this.#link.list();
    for (const record of records) this.#dynos.adopt(record, lastSeq(record.dyno as DynoId));
    await this.#closePorts();
    // Not awaited, so that the caller receives the list before any event about these dynos.
    this.#follow(this.#link);
    return records.map((record) => ({
      dyno: record.dyno as DynoId,
      labels: record.labels,
      address: addressOf(record),
      listening: record.listening,
      exited:
        record.exited === null
          ? null
          : { outOfMemory: false, ...record.exited, ...this.#causeOf(record.dyno, record.exited) },
    }));
  }

  async prepare(slug: SlugFiles, doubt?: SlugDoubt): Promise<void> {
    await this.#parts.slugs.prepare(mustBeSlug(slug), doubt === 'restart' || doubt === 'crashing');
  }

  async start(spec: DynoSpec): Promise<void> {
    const { dyno, slug } = spec;
    if (this.#dynos.has(dyno)) {
      throw new PlatformError('conflict', `Cannot start "${spec.name}": dyno "${dyno}" was already started`);
    }
    mustBeSlug(slug);
    const ownUid = await this.#places.userFor(spec, this.#dynos.taken('ownUid'));
    const port = spec.web ? await this.#portFor(spec) : null;
    this.#dynos.reserve(dyno, port, ownUid);
    try {
      await this.#closePorts();
      const { sandbox, owner } = this.#parts;
      const devices = await findDevices(spec.devices ?? [], ownUid === null ? 'agent' : 'own');
      const made = await this.#places.make(spec, ownUid);
      const place = { ...made, devices, uid: ownUid, port, sandbox, owner: `${owner}/${dyno}` };
      const launch = launchOf(spec, place);
      const folders = spec.volumes.map(({ source }) => source);
      await this.freezer.starting(folders, async () => {
        const record = (await this.#link.request({ tag: 'spawn', launch })) as DynoRecord;
        this.#dynos.started(record);
        if (this.#dynos.running(dyno) !== null) this.#addWriter(record, folders);
      });
      if (splitsOutput(spec.attach)) this.#split.add(dyno);
      this.#respareSoon(slug.id);
    } catch (cause) {
      this.#dynos.forget(dyno);
      await this.#places.remove(dyno);
      if (cause instanceof PlatformError) throw cause;
      throw new PlatformError('internal', `Cannot start "${spec.name}": ${messageOf(cause)}`, { cause });
    }
  }

  async signal(dyno: DynoId, signal: 'SIGTERM' | 'SIGKILL' | 'SIGHUP' | 'SIGINT'): Promise<void> {
    await this.freezer.whileThawed(dyno, () => this.#link.request({ tag: 'signal', dyno, signal }));
  }

  async attach(dyno: DynoId): Promise<Duplex> {
    return await this.#link.attach(dyno, this.#split.delete(dyno));
  }

  async resize(dyno: DynoId, columns: number, rows: number): Promise<void> {
    await this.#link.request({ tag: 'resize', dyno, columns, rows });
  }

  async remove(dyno: DynoId): Promise<void> {
    await this.#link.request({ tag: 'remove', dyno });
    this.freezer.forget(dyno);
    this.#dynos.forget(dyno);
    this.#split.delete(dyno);
    if ((await leftDynos(this.#parts.dir)).has(dyno)) await this.#parts.cgroups?.remove(dyno);
    else await this.#places.remove(dyno);
    await this.#closePorts();
  }

  removeLeft(dyno: DynoId): Promise<void> {
    return this.#places.remove(dyno);
  }

  async collect(keepSlugs: ReadonlySet<string>): Promise<void> {
    await this.#parts.slugs.collect(keepSlugs);
  }

  async exec(dyno: DynoId, spec: ExecSpec): Promise<ExecSession> {
    return await this.freezer.whileThawed(dyno, () =>
      this.#inside.exec(this.#mustRun(dyno), this.#places.filesOf(dyno), spec),
    );
  }

  async copyOut(dyno: DynoId, path: string): Promise<Readable> {
    return await this.freezer.whileThawed(dyno, () =>
      this.#inside.copyOut(this.#mustRun(dyno), this.#places.filesOf(dyno), path),
    );
  }

  async connect(dyno: DynoId, port: DynoPort): Promise<Duplex | null> {
    const { connectToProcess } = await import('./connect.ts');
    return await connectToProcess(this.#mustRun(dyno), port);
  }

  async scanFiles(dyno: DynoId): Promise<FileScan | null> {
    const record = this.#dynos.running(dyno);
    return record === null ? null : await scanProcessFiles(this.#places.filesOf(dyno), record.ownUid);
  }

  async leftFiles(dyno: DynoId): Promise<LeftFiles | null> {
    const isRunning = (await this.#link.list()).some((each) => each.dyno === dyno && each.exited === null);
    return isRunning ? null : leftProcessFiles(this.#places.filesOf(dyno));
  }

  scanLeftFiles(dyno: DynoId): Promise<FileScan | null> {
    return scanLeftProcessFiles(this.#places.filesOf(dyno));
  }

  async stats(dyno: DynoId): Promise<DynoStats | null> {
    const record = this.#dynos.running(dyno);
    if (record === null) return null;
    return (await this.#parts.cgroups?.usage(dyno)) ?? (await this.#stats.read(record.pid));
  }

  pidOf(dyno: DynoId): Promise<number | null> {
    return Promise.resolve(this.#dynos.running(dyno)?.pid ?? null);
  }

  examine(host: string): Promise<readonly Problem[]> {
    return examineCgroups(host, this.#parts.cgroups);
  }

  /** Nothing to open: dynos share the host's loopback. */
  async allowPorts(): Promise<void> {}

  async shutdown(): Promise<void> {
    await this.#link.shutdown();
    await this[Symbol.asyncDispose]();
    if ((await sparedDynos(this.#parts.dir)).size === 0) {
      await this.#parts.closePorts?.(new Set());
      await removeDynosDirs(this.#parts.dir, this.#parts.owner);
    }
    await this.#parts.cgroups?.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // The same process goes on with Docker once the stack has come.
    setBulkGroup(null);
    this.#closer.abort();
    for (const timer of this.#respares.values()) clearTimeout(timer);
    this.#inside.onLost();
    await this.#link[Symbol.asyncDispose]();
    await this.#tasks.settled();
  }

  #portFor({ port }: DynoSpec): Promise<number> {
    return port === undefined
      ? this.#ports.take(this.#dynos.taken('port'))
      : this.#ports.mustBeFree(port, () => this.#dynos.livePorts());
  }

  async #closePorts(): Promise<void> {
    await this.#parts.closePorts?.(this.#dynos.taken('port'));
  }

  #causeOf(dyno: string, { outOfMemory }: { readonly outOfMemory?: boolean }): { isHostFull?: true } {
    return outOfMemory === true && this.#parts.cgroups?.stayedBelowLimit(dyno) === true
      ? { isHostFull: true }
      : {};
  }

  #respareSoon(slugId: string): void {
    clearTimeout(this.#respares.get(slugId));
    const timer = setTimeout(() => {
      this.#respares.delete(slugId);
      this.#tasks.run('create spare slug copy', () =>
        this.#parts.slugs
          .respare(slugId)
          .catch((err: unknown) => this.#parts.log.warn({ err }, 'failed to create a spare slug copy')),
      );
    }, RESPARE_MS);
    this.#respares.set(slugId, timer.unref());
  }

  #emit(events: Iterable<RuntimeEvent>): void {
    for (const event of events) {
      if (event.tag === 'exited') this.freezer.forget(event.dyno);
      this.#handler(event.tag === 'exited' ? { ...event, ...this.#causeOf(event.dyno, event) } : event);
    }
  }

  #addWriter(record: DynoRecord, folders: readonly string[]): void {
    const { dyno } = record;
    this.freezer.add(dyno, folders, async () =>
      processWriter(record, this.#parts.cgroups?.find(dyno) ?? null),
    );
  }

  #onRegained(client: KeeperClient, kept: readonly DynoRecord[]): void {
    this.#inside.onLost();
    this.#emit(this.#dynos.lost(new Set(kept.map((record) => record.dyno))));
    this.#follow(client);
  }

  /** Fails only with the link, which reports that itself, and follows again when it is back. */
  #follow(keeper: Pick<KeeperLink, 'request'>): void {
    this.#tasks.run('follow dynos', () =>
      keeper
        .request(this.#dynos.followRequest())
        .catch((err: unknown) => this.#parts.log.warn({ err }, 'failed to follow dynos')),
    );
  }

  #mustRun(dyno: DynoId): DynoRecord {
    const record = this.#dynos.running(dyno);
    if (record === null) throw notRunning(dyno);
    return record;
  }
}
