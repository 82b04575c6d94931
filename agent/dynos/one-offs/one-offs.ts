import { randomInt, randomUUID } from 'node:crypto';
import type { Duplex } from 'node:stream';
import type { Logger } from 'pino';
import { R13, R15 } from '../../../src/dynos/life/error-lines.ts';
import { exitStatus } from '../../../src/dynos/life/exit-status.ts';
import type { LeaseEvent } from '../../../src/dynos/life/types.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { OneOffFact, TookOneOff } from '../../../src/facts.ts';
import type { AppId, BlobId, DynoId, PeerId, ProcessType } from '../../../src/ids.ts';
import { sizeOf } from '../../../src/dyno-sizes.ts';
import type { When } from '../../../src/interfaces/when.ts';
import { withInternalHost } from '../../../src/lib/names/internal-host.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Release, SlugRef } from '../../../src/ledger/releases/release-types.ts';
import { RELEASE_TYPE } from '../../../src/ledger/releases/release-status.ts';
import type { Borrower } from '../../../src/ledger/volumes/lent-volumes.ts';
import type { View } from '../../../src/ledger/view.ts';
import type { SlotVolume } from '../../../src/dynos/placement/types.ts';
import { slugForCommand } from '../../../src/ledger/releases/type-images.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { OneOff, OneOffRequest } from '../../../src/interfaces/local-peer.ts';
import type { Logs } from '../../../src/interfaces/logs.ts';
import type { DynoRuntimeEvent, DynoSpec, FoundDyno, Runtime } from '../../../src/interfaces/runtime.ts';
import type { MountOf } from '../../../src/data/volumes/mount-of.ts';
import { fetchSlug, slugBlobs } from '../../lib/files/slug-files.ts';
import { splitsOutput } from '../lib/splits-output.ts';
import { UNTIL_STUCK, type KeptChore } from '../../lib/chores/chore-types.ts';
import type { Chores } from '../../lib/chores/chores.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import { AttachStream } from './attach-stream.ts';
import { ABSENT, endDyno, HANG_UP, STOP, type EndPlan } from './end-dyno.ts';
import { commandOf } from './one-off-command.ts';
import { oneOffLabels, readOneOffLabels } from './one-off-labels.ts';
import type { OneOffLeases } from './one-off-leases.ts';
import { mustBeFree, mustBeHere } from './one-off-volumes.ts';
import { clientVars, type ServerCode } from './server-code.ts';
import { repeated, TookOneOffs } from './took-one-offs.ts';
import { VolumeUsers } from './volume-users.ts';
import { slugOn } from '../../../src/ledger/releases/variants.ts';
import { startLine } from '../../../src/lib/text/shown-command.ts';
import { stackImageOf } from '../../../src/ledger/cluster/stack-image.ts';
import { KILLED_BY_HOST } from '../../../src/dynos/life/memory.ts';
import type { TrashableDyno } from '../../../src/interfaces/unkept-files.ts';
import { grantedPaths } from '../../../src/ledger/containers/privileges.ts';
import type { Exit } from '../../../src/api/dynos/attach-frames.ts';

/** A one-off dyno runs for at most a day. */
const LIFE_MS = 24 * 3_600_000;
const DESTROYED = 'its app was destroyed';
const SHUT_DOWN = 'its host shut down';
const EXPIRED = 'time limit reached';
const NAME_NUMBERS = 10_000;
/** The default process type of one-off dynos. */
export const ONE_OFF_TYPE = 'run';

type Running = {
  readonly fact: OneOffFact;
  readonly attach: AttachStream | null;
  readonly restoredAt: number;
  readonly limit: NodeJS.Timeout;
  /** Aborts when the dyno exits. */
  readonly over: AbortController;
};

export type OneOffEnd = {
  /** Completes a sentence that begins with the dyno's name. Null if the command succeeded. */
  readonly failure: string | null;
  /** It was stopped on purpose, for example by a user. */
  readonly isPlanned: boolean;
  readonly outOfMemory: boolean;
};

/** What a self-test changes in its dynos. */
export type OneOffChanges = Partial<Pick<DynoSpec, 'leaseFile' | 'size'>>;

export type OneOffWatcher = {
  /** The dyno has started, or was adopted. */
  readonly onUp: (fact: OneOffFact) => void;
  /** `failure` is null if the command succeeded. */
  readonly onExit: (fact: OneOffFact, status: number, failure: string | null, end: OneOffEnd) => void;
};

export type OneOffsParts = {
  readonly self: PeerId;
  readonly view: () => View;
  readonly runtime: Runtime;
  readonly blobs: Blobs;
  readonly container: (app: App, type: string, slug: SlugRef) => Pick<DynoSpec, 'container' | 'lender'>;
  readonly logs: Logs;
  /** How far each dyno's output has been logged. The next agent resumes there. */
  readonly positions: { advance(dyno: DynoId, seq: number): number; forget(dyno: DynoId): void };
  readonly tasks: Tasks;
  readonly chores: Chores;
  readonly log: Logger;
  readonly holders: (blob: BlobId) => readonly PeerId[];
  readonly environment: (app: App, release: Release, name: string) => Record<string, string>;
  /** According to the current ledger. */
  readonly volumesOf: (dyno: Borrower) => readonly SlotVolume[];
  readonly mountOf: MountOf;
  readonly leases: OneOffLeases;
  /** Called when a dyno has released its volumes. */
  readonly onUnmounted: () => void;
  /** Resolves once an exited dyno's status is no longer needed; with false if the next agent must find the dyno. */
  readonly mayRemove: (fact: OneOffFact) => Promise<boolean>;
  /** Puts what a dyno wrote outside its volumes into the trash. */
  readonly files?: {
    readonly expect: (dyno: DynoId, about: TrashableDyno) => void;
    /** Resolves once the dyno's files may be deleted. */
    readonly take: (dyno: DynoId) => Promise<void>;
    /** What to tell the client of an exited dyno. It comes within a time limit, and never rejects. */
    readonly warningOf: (fact: OneOffFact) => Promise<string | null>;
  };
  readonly when: When;
  readonly publish: (list: readonly OneOffFact[], took: readonly TookOneOff[]) => void;
};

/** The one-off dynos of this peer: started on request, never placed, moved or restarted. */
export class OneOffs implements Disposable {
  readonly volumeUsers: VolumeUsers;
  readonly #parts: OneOffsParts;
  readonly #closing = new AbortController();
  readonly #running = new Map<DynoId, Running>();
  readonly #removing = new Map<DynoId, OneOffFact>();
  readonly #removals: KeptChore;
  readonly #orphanStops: KeptChore;
  readonly #took = new TookOneOffs();
  /** Dynos that are starting. An early exit event is held here, so that the client still gets the output and status. */
  readonly #starting = new Map<DynoId, DynoRuntimeEvent | null>();
  /** Why Kith is stopping a dyno. Its command has then failed, even if it exits with status 0. */
  readonly #stopReasons = new Map<DynoId, string>();
  #watcher: OneOffWatcher | null = null;

  constructor(parts: OneOffsParts) {
    this.#parts = parts;
    this.volumeUsers = new VolumeUsers({
      volumesOf: parts.volumesOf,
      onUnmounted: parts.onUnmounted,
      when: parts.when,
      closing: this.#closing.signal,
      isRunning: (dyno) => this.#running.has(dyno),
      isEnding: (dyno) => this.#removing.has(dyno) || this.#stopReasons.has(dyno),
      dismiss: (dyno, plan) => this.stop(dyno, SHUT_DOWN, plan),
    });
    this.#removals = parts.chores.keepEach({
      name: 'remove one-off dynos',
      due: () => this.#removing.values(),
      workOf: ({ dyno, name, app }) => `remove dyno ${name} of ${app} (${dyno})`,
      withinMs: UNTIL_STUCK,
      run: (fact) => this.#remove(fact),
    });
    this.#orphanStops = parts.chores.keepEach({
      name: 'stop the one-off dynos of destroyed apps',
      watch: () => [this.#running.size > 0 && parts.view().apps],
      // A dyno that is still starting would miss the signal.
      due: () => this.#orphans().filter(({ phase }) => phase === 'up'),
      workOf: ({ dyno }) => `stop dyno ${dyno}`,
      run: ({ dyno }) => this.stop(dyno, DESTROYED),
    });
  }

  watch(watcher: OneOffWatcher): void {
    this.#watcher = watcher;
  }

  /** Starts a one-off dyno on this peer, at most once per request. Resolves once the process has started. */
  async start(
    app: App,
    release: Release,
    request: OneOffRequest,
    size: string,
    server: ServerCode | null = null,
    changes: OneOffChanges = {},
  ): Promise<OneOff> {
    const dyno = request.dyno ?? (randomUUID() as DynoId);
    const before = this.#took.get(dyno);
    if (before !== null) return repeated(before, this.#parts.self, request);
    const name = this.#freeName(app, request.type ?? ONE_OFF_TYPE);
    // Publish first: fetching the slug takes time, and the client may retry on another peer meanwhile.
    this.#took.add({ dyno, name, release: release.id });
    this.#publish();
    try {
      return await this.#start(app, release, { ...request, dyno, name }, size, server, changes);
    } catch (error) {
      this.#took.drop(dyno);
      this.#publish();
      throw error;
    }
  }

  async #start(
    app: App,
    release: Release,
    request: OneOffRequest & Pick<OneOff, 'dyno' | 'name'>,
    size: string,
    server: ServerCode | null,
    changes: OneOffChanges,
  ): Promise<OneOff> {
    const { runtime, log } = this.#parts;
    const code = server?.slug ?? release.slug;
    const built = code && slugForCommand(code, request.command, request.type ?? ONE_OFF_TYPE);
    if (built === null) {
      throw new PlatformError(
        'conflict',
        `Cannot run "${request.command}": app "${app.name}" has no release with code yet`,
        { hint: 'Push the app first: git push kith main' },
      );
    }
    const slug = slugOn(server?.app ?? app, built, process.arch);
    if (slug === null)
      throw new PlatformError(
        'unavailable',
        `Release ${release.label} of "${app.name}" cannot run on ${process.arch} yet`,
      );
    const { dyno, name } = request;
    const type = request.type ?? ONE_OFF_TYPE;
    const command = commandOf(request.command, slug.processTypes);
    const image = stackImageOf(this.#parts.view(), server?.app ?? app, slug, process.arch)?.id;
    const files = await fetchSlug(this.#parts, slugBlobs(slug, { image, runtime }));
    await runtime.prepare(files);
    if (type === RELEASE_TYPE) await this.#outwaitOrphans(app.id);
    const fact: OneOffFact = {
      dyno,
      app: app.id,
      name,
      release: release.id,
      command,
      size,
      phase: 'starting',
      since: Date.now(),
      ...(request.isJob && { isJob: true }),
    };
    const borrower = { app, type, slug: release.slug, isTool: request.isTool };
    const volumes = server === null ? this.volumeUsers.volumesOf(borrower, request.isJob === true) : [];
    mustBeHere(volumes, this.#parts.self, request.command);
    mustBeFree(volumes, request.command);
    // No `await` since the checks above, so any copy of these volumes that starts later waits for this dyno to exit.
    this.volumeUsers.add(fact, volumes);
    const endsAt = fact.since + (request.ttlMs ?? LIFE_MS);
    const isAttached = request.attach !== null;
    const restoredAt = app.fate?.at ?? 0;
    const labels = oneOffLabels({ fact, endsAt, isAttached, restoredAt, mounts: volumes });
    this.#add(fact, null, endsAt, restoredAt);
    this.#starting.set(dyno, null);
    try {
      const lease = await this.#parts.leases.enter(dyno, volumes, request.command);
      const stopped = this.#wasDestroyed(app.id, restoredAt) ? DESTROYED : this.#stopReasons.get(dyno);
      if (stopped !== undefined)
        throw new PlatformError('conflict', `Cannot run "${request.command}": ${stopped}`);
      this.#say(fact, startLine(command));
      const settings = server === null ? this.#parts.container(app, type, slug) : {};
      const env = this.#parts.environment(app, release, name);
      // Kith's own commands, which run a database server's code, write only scratch files.
      if (server === null)
        this.#parts.files?.expect(dyno, {
          app: app.id,
          release: release.id,
          type,
          index: Number(name.slice(type.length + 1)),
          isOneOff: true,
          format: slug.format ?? 'slug',
          mounts: [
            ...volumes.map(({ path }) => path),
            ...grantedPaths(app.containers.get(type as ProcessType)),
          ],
          since: Date.now(),
        });
      await runtime.start({
        ...lease,
        dyno,
        app: app.id,
        name,
        command,
        slug: files,
        env: withInternalHost(
          { ...(server === null ? env : clientVars(env)), ...request.env },
          runtime.internalHost,
        ),
        web: false,
        size: sizeOf(size),
        ...settings,
        ...(request.skipsEntrypoint &&
          slug.format === 'image' && {
            container: {
              isPulled: false,
              mayBeRoot: false,
              files: [],
              ...settings.container,
              entrypoint: [],
            },
          }),
        volumes: volumes.map((each) => this.#parts.mountOf(each, { app: app.id, type, release: release.id })),
        attach: request.attach,
        labels,
        ...changes,
      });
      const attach = request.attach === null ? null : await this.#attach(dyno, request.attach);
      this.#add({ ...fact, phase: 'up', since: Date.now() }, attach, endsAt, restoredAt);
      this.#say(fact, 'State changed from starting to up');
      this.#watcher?.onUp(fact);
      const ended = this.#starting.get(dyno) ?? null;
      this.#starting.delete(dyno);
      if (ended !== null) this.onRuntime(ended);
      return { dyno, name, peer: this.#parts.self, release: release.id, attach };
    } catch (error) {
      log.warn({ app: app.id, dyno: name, err: error }, 'failed to start one-off dyno');
      this.#starting.delete(dyno);
      this.#parts.tasks.run('forget the files of a one-off', async () => await this.#parts.files?.take(dyno));
      this.volumeUsers.remove(dyno);
      this.#forget(dyno, false);
      throw error;
    }
  }

  /** Adopts a one-off dyno that survived an agent restart. An attached dyno has lost its client and is stopped. */
  adopt(found: FoundDyno): void {
    const memory = readOneOffLabels(found);
    if (memory === null) return;
    const { fact, endsAt, isAttached, mounts } = memory;
    this.volumeUsers.add(fact, mounts);
    if (found.exited === null) this.#parts.leases.adopt(found.dyno, mounts);
    // A dyno that ended while the agent was away did not reach its time limit.
    const deadline = found.exited === null ? (endsAt ?? fact.since + LIFE_MS) : Infinity;
    this.#add({ ...fact, phase: 'up' }, null, deadline, memory.restoredAt);
    this.#watcher?.onUp(fact);
    // A dyno that has exited stays until its `exited` event, which follows its remaining output.
    if (isAttached && found.exited === null) this.#end(found.dyno, HANG_UP);
  }

  onRuntime(event: DynoRuntimeEvent): void {
    const running = this.#running.get(event.dyno);
    if (running === undefined) return;
    const { fact, attach } = running;
    if (event.tag === 'output') {
      const { text, timeUs } = event;
      this.#parts.logs.lose(fact.app, this.#parts.positions.advance(event.dyno, event.seq));
      this.#parts.logs.append({ app: fact.app, source: 'app', process: fact.name, text, timeUs });
    } else if (event.tag === 'exited' && this.#starting.has(event.dyno)) {
      this.#starting.set(event.dyno, event);
    } else if (event.tag === 'exited') {
      if (attach !== null) this.#sendExit(fact, attach, { status: event.status, signal: event.signal });
      const status = exitStatus(event.status, event.signal);
      if (event.outOfMemory) this.#say(fact, event.isHostFull ? `Process ${KILLED_BY_HOST}` : R15);
      this.#say(fact, `Process exited with status ${status}`);
      this.#say(fact, `State changed from up to ${status === 0 ? 'complete' : 'crashed'}`);
      const failure = event.outOfMemory
        ? 'ran out of memory'
        : status === 0
          ? null
          : `exited with status ${status}`;
      const stopped = this.#stopReasons.get(event.dyno);
      this.#watcher?.onExit(fact, status, stopped ?? failure, {
        failure: stopped === undefined ? failure : `was stopped: ${stopped}`,
        isPlanned: stopped !== undefined && stopped !== EXPIRED,
        outOfMemory: event.outOfMemory,
      });
      this.#forget(event.dyno, true);
      this.#removing.set(event.dyno, fact);
      this.#removals.wake();
    }
  }

  #sendExit(fact: OneOffFact, attach: AttachStream, exit: Exit): void {
    const { files, tasks } = this.#parts;
    if (files === undefined) return attach.exit(exit);
    tasks.run('send the exit of a one-off', async () => {
      const warning = await files.warningOf(fact);
      attach.exit(warning === null ? exit : { ...exit, warning });
    });
  }

  async #remove(fact: OneOffFact): Promise<void> {
    if (!(await this.#parts.mayRemove(fact))) return;
    await this.#parts.files?.take(fact.dyno);
    await this.#parts.runtime.remove(fact.dyno);
    this.#removing.delete(fact.dyno);
    this.#parts.positions.forget(fact.dyno);
    this.volumeUsers.remove(fact.dyno);
  }

  onLease(dyno: DynoId, event: LeaseEvent): void {
    if (event.tag === 'leased') return this.#parts.leases.onLeased(dyno, event);
    const running = this.#running.get(dyno);
    if (running !== undefined) this.#say(running.fact, event.why);
    this.stop(dyno, 'the lease of its volume ended');
  }

  /** Includes dynos that the runtime has yet to remove. */
  hasAnyOf(app: AppId): boolean {
    return this.volumeUsers.hasAnyOf(app);
  }

  find(app: string, name: string): DynoId | null {
    for (const { fact } of this.#running.values())
      if (fact.app === app && fact.name === name) return fact.dyno;
    return null;
  }

  /** Handles another peer's request to stop a local one-off dyno. */
  stopNamed(app: string, name: string): void {
    const dyno = this.find(app, name);
    if (dyno !== null) this.stop(dyno);
  }

  /** Sends SIGTERM, then SIGKILL if necessary. */
  stop(dyno: DynoId, reason: string = 'a user stopped it', plan: EndPlan = STOP): void {
    if (this.#running.has(dyno)) this.#stopReasons.set(dyno, reason);
    this.#end(dyno, plan);
  }

  /** Sends SIGKILL to all one-off dynos, for a full shutdown of the agent. */
  async shutdown(): Promise<void> {
    for (const dyno of this.#running.keys()) {
      this.#stopReasons.set(dyno, SHUT_DOWN);
      await this.#parts.runtime.signal(dyno, 'SIGKILL');
    }
  }

  /** Stops supervising the dynos but leaves them running for the next agent to adopt. */
  [Symbol.dispose](): void {
    this.#closing.abort();
    for (const { limit } of this.#running.values()) clearTimeout(limit);
  }

  /** A later restore counts, because this host may learn of it together with the destruction. */
  #wasDestroyed(id: AppId, restoredAt: number): boolean {
    const app = this.#parts.view().apps.get(id);
    return app !== undefined && (app.destroyed || (app.fate?.at ?? 0) > restoredAt);
  }

  /** The dynos whose app was destroyed after their start. */
  #orphans(): readonly OneOffFact[] {
    return [...this.#running.values()].flatMap(({ fact, restoredAt }) =>
      this.#wasDestroyed(fact.app, restoredAt) ? [fact] : [],
    );
  }

  /** A migration must not run beside an earlier one that is slow to exit. */
  async #outwaitOrphans(id: AppId): Promise<void> {
    const areGone = (): boolean => this.#orphans().every(({ app }) => app !== id);
    if (!(await this.#parts.when(areGone, { withinMs: 2 * STOP.everyMs, signal: this.#closing.signal })))
      throw new PlatformError('conflict', 'A command from before the app was destroyed is still running');
  }

  /** Picks a name such as `run.1234` that no local one-off dyno or formation dyno uses. */
  #freeName(app: App, type: string): string {
    const entry = [...app.formation.values()].find((each) => each.type === type);
    const first = Math.min((entry?.quantity ?? 0) + 1, NAME_NUMBERS - 1);
    for (;;) {
      const name = `${type}.${randomInt(first, NAME_NUMBERS)}`;
      if (this.find(app.id, name) === null) return name;
    }
  }

  async #attach(dyno: DynoId, asked: NonNullable<OneOffRequest['attach']>): Promise<AttachStream> {
    const { runtime, tasks, log } = this.#parts;
    const stdio: Duplex = await runtime.attach(dyno);
    const control = {
      resize: (columns: number, rows: number) =>
        tasks.run('resize', () =>
          runtime.resize(dyno, columns, rows).catch((err: unknown) => log.debug({ err }, 'failed to resize')),
        ),
      hangUp: (why: 'left' | 'absent') => this.#hangUp(dyno, why),
    };
    return new AttachStream(stdio, control, undefined, splitsOutput(asked));
  }

  #hangUp(dyno: DynoId, why: 'left' | 'absent'): void {
    const running = this.#running.get(dyno);
    if (running !== undefined && why === 'absent') this.#say(running.fact, R13);
    this.#end(dyno, why === 'absent' ? ABSENT : HANG_UP);
  }

  #end(dyno: DynoId, plan: EndPlan): void {
    const { runtime, tasks, log } = this.#parts;
    const running = this.#running.get(dyno);
    if (running === undefined) return;
    const parts = {
      send: (signal: Parameters<Runtime['signal']>[1]) => runtime.signal(dyno, signal),
      say: (text: string) => this.#say(running.fact, text),
      log,
    };
    const over = AbortSignal.any([running.over.signal, this.#closing.signal]);
    tasks.run('stop one-off', () => endDyno(parts, plan, over));
  }

  #add(fact: OneOffFact, attach: AttachStream | null, endsAt: number, restoredAt: number): void {
    const before = this.#running.get(fact.dyno);
    clearTimeout(before?.limit);
    // If the clock went back by weeks, the delay would overflow, and the timer would fire at once.
    const leftMs = Math.min(Math.max(0, endsAt - Date.now()), LIFE_MS);
    const limit = setTimeout(() => this.#expire(fact), leftMs).unref();
    const over = before?.over ?? new AbortController();
    this.#running.set(fact.dyno, { fact, attach, restoredAt, limit, over });
    this.#orphanStops.wake();
    this.#publish();
  }

  #expire(fact: OneOffFact): void {
    this.#say(fact, 'Time limit reached');
    this.stop(fact.dyno, EXPIRED);
  }

  #forget(dyno: DynoId, hasExited: boolean): void {
    this.#parts.tasks.run('end lease of one-off', () => this.#parts.leases.leave(dyno, hasExited));
    const running = this.#running.get(dyno);
    clearTimeout(running?.limit);
    running?.over.abort();
    this.#running.delete(dyno);
    this.#stopReasons.delete(dyno);
    this.#publish();
  }

  #publish(): void {
    const running = [...this.#running.values()].map(({ fact }) => this.volumeUsers.withVolumes(fact));
    this.#parts.publish(running, this.#took.list());
  }

  #say(fact: OneOffFact, text: string): void {
    this.#parts.logs.append({ app: fact.app, source: 'heroku', process: fact.name, text });
  }
}
