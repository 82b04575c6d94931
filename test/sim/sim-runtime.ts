import type { DynoEffect, DynoEvent, DynoLife } from '../../src/dynos/life/types.ts';
import type { AdoptedDyno } from '../../src/peer/create.ts';
import type { BlobId, DynoId, PeerId } from '../../src/ids.ts';
import type { ClockQueue } from './clock-queue.ts';
import { SimHealth } from './sim-health.ts';
import type { Disk } from './disk.ts';
import type { Random } from './random.ts';
import { SimGuards } from './sim-guards.ts';
import type { WantedSlot } from '../../src/dynos/placement/types.ts';
import { filesKey } from '../../src/lib/names/files-key.ts';
import { laneOf, type Lane } from '../../src/dynos/starts/turns.ts';
import type { SimCpu } from './sim-cpu.ts';

export type RuntimeFaults = {
  crashChance: number;
  bootFailChance: number;
  slowFetchMs: number;
  failsFetches: boolean;
};

type Process = {
  life: DynoLife;
  port: number;
  isUp: boolean;
  isEnding: boolean;
  /** The dyno is running, although the agent was told that it failed to start. */
  isUnheardOf: boolean;
};

/** A host's dynos: they outlive the agent, and die with the host. */
export class SimRuntime {
  /** Added to the time until a dyno listens. */
  slowBootMs = 0;
  ignoresSigterm = false;
  readonly faults: RuntimeFaults = { crashChance: 0, bootFailChance: 0, slowFetchMs: 0, failsFetches: false };
  readonly processes = new Map<DynoId, Process>();
  /** Docker is not responding: nothing starts or stops, and exits are reported only when it returns. */
  isAway = false;
  /** The number of starts so far, used to detect restart loops. */
  starts = 0;
  /** The dynos whose crash the running agent has reported. */
  readonly crashes = new Set<DynoId>();
  readonly guards: SimGuards;
  readonly health: SimHealth;
  /** Makes starts cost CPU time and take turns. */
  cpu: SimCpu | null = null;
  /** Runs just before a process starts. */
  onStart: (life: DynoLife) => void = () => {};
  /** Holds a dyno back before its slug is ready. */
  awaitsData: (life: DynoLife) => boolean = () => false;
  listens: (life: DynoLife) => boolean = () => true;
  /** What a request for `/` gets. */
  statusOf: (life: DynoLife) => number | null = () => 200;
  readonly #clock: ClockQueue;
  readonly #random: Random;
  readonly #disk: Disk;
  #report: (dyno: DynoId, event: DynoEvent) => void = () => {};
  #tellAvailable: (on: boolean, reason: string) => void = () => {};
  /** Callbacks to run when Docker returns. */
  #onReturn: (() => void)[] = [];
  #canFetch: (from: PeerId, slug: string) => boolean;

  constructor(
    clock: ClockQueue,
    random: Random,
    disk: Disk,
    canFetch: (from: PeerId, slug: string) => boolean,
  ) {
    this.#clock = clock;
    this.guards = new SimGuards(clock);
    this.health = new SimHealth(clock, random);
    this.#random = random;
    this.#disk = disk;
    this.#canFetch = canFetch;
  }

  /** Attaches a new agent. A real agent waits for Docker at startup, so this also ends any outage. */
  attach(
    report: (dyno: DynoId, event: DynoEvent) => void,
    tellAvailable: (on: boolean, reason: string) => void,
  ): AdoptedDyno[] {
    this.isAway = false;
    this.#onReturn = [];
    this.#report = report;
    this.cpu?.attach();
    this.health.running.clear();
    this.crashes.clear();
    this.#tellAvailable = tellAvailable;
    return [...this.processes.values()].map(({ life, port, isUp }) => ({
      dyno: life.dyno,
      slot: life.slot,
      claimedAt: life.claimedAt,
      crashes: life.crashes,
      trial: life.trial,
      ...(life.token === undefined ? {} : { token: life.token }),
      leasedUntil: this.guards.endOf(life.dyno),
      launchedAt: life.launchedAt.wall,
      address: life.slot.listens ? addressOf(port) : null,
      listening: isUp,
      isUnproven: this.health.unproven.has(life.dyno),
      exited: null,
    }));
  }

  #oldStatus(dyno: DynoId | undefined): number | null {
    const life = dyno && this.processes.get(dyno)?.life;
    return life ? this.statusOf(life) : null;
  }

  perform(life: DynoLife, effect: DynoEffect, holders: readonly PeerId[]): void {
    switch (effect.tag) {
      case 'fetchSlug':
        this.#fetch(life, holders, laneOf(life.slot, effect));
        break;
      case 'start':
        this.#start(life);
        break;
      case 'probe':
        this.health.probe(life, effect, this.isAway, this.#report);
        break;
      case 'ask':
        this.#clock.after(effect.afterMs + 20, () =>
          this.#report(life.dyno, {
            tag: 'answered',
            status: this.statusOf(life),
            oldStatus: this.#oldStatus(effect.old),
          }),
        );
        break;
      case 'saveHealth':
        this.health.save(life, effect.isHealthy);
        if (effect.isHealthy) this.cpu?.tell({ tag: 'up', dyno: life.dyno });
        break;
      case 'guard':
        this.guards.extend(life.dyno, effect.until);
        break;
      case 'prepareNext':
        this.#prepareNext(life.dyno, effect.slot, holders);
        break;
      case 'drain':
        this.#clock.after(this.#random.between(5, 400), () => this.#report(life.dyno, { tag: 'drained' }));
        break;
      case 'signal':
        this.#signal(life, effect.signal);
        break;
      case 'crashed':
        if (this.crashes.has(life.dyno)) throw new Error(`The crash of ${life.dyno} was reported twice`);
        this.crashes.add(life.dyno);
        this.cpu?.onCrash(life, effect);
        break;
      case 'log':
        break;
    }
  }

  /** Simulates the host dying. Only its disk survives. */
  killAll(): void {
    for (const dyno of this.processes.keys()) this.cpu?.end(dyno);
    this.processes.clear();
    this.isAway = false;
    this.#onReturn = [];
  }

  /** Starts a Docker outage. If `isDeath` is set, the dynos die too. */
  goAway(isDeath: boolean): void {
    if (this.isAway) return;
    this.isAway = true;
    if (isDeath) for (const process of this.processes.values()) this.#exit(process, 137);
    this.#clock.after(this.#random.between(50, 1_500), () => {
      if (this.isAway) this.#tellAvailable(false, 'the Engine does not answer');
    });
  }

  comeBack(): void {
    if (!this.isAway) return;
    this.isAway = false;
    this.#tellAvailable(true, '');
    for (const run of this.#onReturn.splice(0)) run();
  }

  /**
   * Removes a dyno. The agent must not do this to a running dyno, unless a Docker outage hid the dyno or prevented
   * stopping it. In that case the dyno is killed, as when Docker removes a container.
   */
  remove(dyno: DynoId): void {
    this.cpu?.end(dyno);
    if (this.isAway) this.#onReturn.push(() => this.processes.delete(dyno));
    else if (this.processes.get(dyno)?.isUnheardOf === true) this.processes.delete(dyno);
  }

  crash(dyno: DynoId, status = 1): void {
    const process = this.processes.get(dyno);
    if (process !== undefined) this.#exit(process, status);
  }

  fetch(slot: WantedSlot, holders: readonly PeerId[], done: (ok: boolean) => void): void {
    const delay = this.#random.between(1, 150) + this.faults.slowFetchMs;
    this.#clock.after(delay, () => done(this.#downloadAll(slot, holders)));
  }

  #downloadAll({ slug, root = slug }: WantedSlot, holders: readonly PeerId[]): boolean {
    return this.#download(slug, holders) && this.#download(root, holders);
  }

  #download(slug: BlobId, holders: readonly PeerId[]): boolean {
    if (
      !this.#disk.blobs.has(slug) &&
      !this.faults.failsFetches &&
      holders.some((peer) => this.#canFetch(peer, slug))
    )
      this.#disk.blobs.add(slug);
    return this.#disk.blobs.has(slug);
  }

  #prepareNext(dyno: DynoId, slot: WantedSlot, holders: readonly PeerId[]): void {
    this.#clock.after(50, () =>
      this.#report(dyno, {
        tag: 'nextPrepared',
        slug: filesKey(slot),
        ...(!this.#downloadAll(slot, holders) && { problem: 'no peer that holds it answered' }),
      }),
    );
  }

  #fetch(life: DynoLife, holders: readonly PeerId[], lane: Lane): void {
    if (this.awaitsData(life)) {
      const report = this.#report;
      this.#clock.after(100, () => {
        if (report === this.#report) this.#fetch(life, holders, lane);
      });
      return;
    }
    this.fetch(life.slot, holders, (ok) =>
      ok && this.cpu !== null
        ? this.cpu.tell({ tag: 'ask', dyno: life.dyno, slot: life.slot, lane })
        : this.#report(
            life.dyno,
            ok ? { tag: 'slug', ok } : { tag: 'slug', ok, reason: 'no peer that holds it answered' },
          ),
    );
  }

  #start(life: DynoLife): void {
    const isMissed = this.isAway && this.#random.chance(0.7);
    if (isMissed || !this.guards.holds(life.dyno) || this.#random.chance(this.faults.bootFailChance)) {
      this.#clock.after(30, () => this.#report(life.dyno, { tag: 'failed', reason: 'no luck' }));
      return;
    }
    this.onStart(life);
    this.starts += 1;
    const port = 10_000 + (this.starts % 20_000);
    const process: Process = { life, port, isUp: false, isEnding: false, isUnheardOf: this.isAway };
    this.processes.set(life.dyno, process);
    this.guards.watch(
      life.dyno,
      () => this.#lives(process),
      () => this.#exit(process, 137),
    );
    // The dyno did start, but Docker cannot report it.
    if (this.isAway) this.#report(life.dyno, { tag: 'failed', reason: 'the Engine does not answer' });
    this.#clock.after(this.#random.between(5, 40), () => {
      if (this.#lives(process))
        this.#report(life.dyno, {
          tag: 'started',
          address: life.slot.listens ? addressOf(process.port) : null,
        });
    });
    const listen = (): void => {
      if (!this.#lives(process) || process.isEnding || !this.listens(life)) return;
      process.isUp = true;
      this.#report(life.dyno, { tag: 'ready', address: addressOf(process.port) });
    };
    if (this.cpu === null) this.#clock.after(this.slowBootMs + this.#random.between(60, 900), listen);
    else this.cpu.run(life, listen);
    if (this.#random.chance(this.faults.crashChance)) {
      this.#clock.after(this.#random.between(50, 8_000), () => this.#exit(process, 1));
    }
  }

  #signal(life: DynoLife, signal: 'SIGTERM' | 'SIGKILL'): void {
    if (this.isAway) return;
    const process = this.processes.get(life.dyno);
    if (process === undefined) {
      this.#clock.after(1, () =>
        this.#report(life.dyno, { tag: 'exited', status: null, signal, outOfMemory: false }),
      );
      return;
    }
    process.isEnding = true;
    if (signal === 'SIGTERM' && (this.ignoresSigterm || this.#random.chance(0.05))) return;
    this.#clock.after(signal === 'SIGKILL' ? 3 : this.#random.between(5, 800), () =>
      this.#exit(process, 143),
    );
  }

  #exit(process: Process, status: number): void {
    if (!this.#lives(process)) return;
    this.processes.delete(process.life.dyno);
    this.cpu?.end(process.life.dyno);
    const tell = (): void =>
      this.#report(process.life.dyno, { tag: 'exited', status, signal: null, outOfMemory: false });
    if (this.isAway) this.#onReturn.push(tell);
    else tell();
  }

  #lives(process: Process): boolean {
    return this.processes.get(process.life.dyno) === process;
  }
}

function addressOf(port: number): { host: string; port: number } {
  return { host: '127.0.0.1', port };
}
