import { basename, join } from 'node:path';
import { APP } from '../databases/server.ts';
import { APP as NOTES_APP } from '../files/notes-session.ts';
import { signalIfRunning, type LabHost } from '../host.ts';
import { monotonicMs } from '../laptop/plan.ts';
import { split, type Loss } from '../network.ts';
import { readWords } from '../process-parts.ts';
import { cutOff } from '../rounds/links.ts';
import { until } from '../until.ts';
import type { Outage } from './checker.ts';
import { healed } from './doctor.ts';
import type { Cast, MixedLab } from './mixed-lab.ts';
import type { Fault, Kind } from './plan.ts';
import { rotOf } from './rot.ts';

/** A reverted disk lacks the writes of at least this long, which is more than Redis may lose. */
const REVERT_MS = 10_000;
/** Long enough for an agent to give up on the others, and to start its dynos. */
const STRAY_MS = 40_000;
const GATHER_MS = 300_000;
const BALLAST = { keys: Array.from({ length: 512 }, (_, index) => `ballast-${index}`), bytes: 4 * 1024 ** 2 };

/** The faults of one round: `prepare`, `begin` and `end`, in that order. */
export class Strike {
  /** One for each fault. */
  readonly hosts: LabHost[] = [];
  /** When the volume got writes that the fault itself may destroy before they are copied. */
  uncopied: Outage | null = null;
  readonly #home: MixedLab;
  readonly #faults: readonly Fault[];
  readonly #undo = new AsyncDisposableStack();
  readonly #losses: Loss[] = [];
  readonly #staysOff = new Set<LabHost>();
  readonly #unplugged = new Set<LabHost>();
  /** Their disks need a reboot. */
  readonly #broken = new Set<LabHost>();
  #writer: LabHost | null = null;
  #copiedAt: number | null = null;

  constructor(home: MixedLab, faults: readonly Fault[]) {
    this.#home = home;
    this.#faults = faults;
  }

  /** Ends with all copies in sync. If one host has both faults' roles, the second fault strikes the next host. */
  async prepare(): Promise<void> {
    const home = this.#home;
    let cast = await healed(home);
    for (const { kind, role } of this.#faults) {
      if (role === 'all') await gather(home);
      if (kind === 'rot') await rotOf(role).prepare?.(home);
      cast = await healed(home);
    }
    for (const { role } of this.#faults)
      this.hosts.push(this.hosts.includes(cast[role]) ? this.#next(cast[role]) : cast[role]);
    if (this.#faults[0]?.kind === 'revert') cast = await this.#takeSnapshot(this.hosts[0] as LabHost);
    this.#writer = cast['volume-writer'];
    home.note(
      Object.entries(cast)
        .map(([role, { name }]) => `${role}=${name}`)
        .join(' '),
    );
  }

  async begin(): Promise<void> {
    const home = this.#home;
    for (const [index, fault] of this.#faults.entries()) {
      const host = this.hosts[index] as LabHost;
      home.note(`Fault ${fault.kind} on ${host.name}`);
      home.struck.add(host);
      await this.#actions(host, fault)[fault.kind]();
    }
    await home.lab.network.lose(this.#losses);
    const boots = home.lab.others(...home.running, ...this.#staysOff).map(async (host) => {
      await home.boot(host).catch(() => home.remark(`${host.name} could not boot during the fault`));
      if (this.#unplugged.has(host)) await home.lab.network.setCable(host.index, 'down');
    });
    await Promise.all(boots);
  }

  async end(): Promise<void> {
    const home = this.#home;
    for (const host of this.hosts.filter((_, index) => this.#faults[index]?.kind === 'stray')) {
      await home.isolate(host);
      await home.boot(host);
      await home.lab.hold(STRAY_MS);
    }
    for (const { disk } of this.hosts) disk.thaw();
    await home.cutPower(...this.#broken);
    for (const { index } of this.#unplugged) await home.lab.network.setCable(index, 'up');
    await home.heal();
    home.struck.clear();
    await this.#undo.disposeAsync();
  }

  #actions(host: LabHost, { role }: Fault): Readonly<Record<Kind, () => unknown>> {
    const home = this.#home;
    const { lab } = home;
    const { disk, index } = host;
    const turnOff = (hosts: readonly LabHost[]): Promise<void> => {
      this.#staysOff.add(host);
      for (const each of hosts) this.#broken.delete(each);
      return home.cutPower(...hosts);
    };
    const endAgent = (signal: NodeJS.Signals): Promise<void> => {
      this.#staysOff.add(host);
      return home.endAgent(host, signal);
    };
    return {
      agent: () => endAgent('SIGKILL'),
      stray: () => endAgent('SIGKILL'),
      stall: () => {
        this.#staysOff.add(host);
        home.stallAgent(host);
      },
      shutdown: () => endAgent('SIGTERM').then(() => turnOff([host])),
      power: () => turnOff([host]),
      house: () => turnOff(home.running),
      full: () => home.fillDisk(host),
      'read-only': () => this.#turnReadOnly(host),
      fail: () => disk.fail().then(() => this.#broken.add(host)),
      hang: () => disk.hang(),
      rot: () => rotOf(role).strike(home, host),
      revert: () => this.#revert(host),
      cable: () => lab.network.setCable(index, 'down').then(() => this.#unplugged.add(host)),
      split: () => this.#losses.push(...cutOff(lab, host)),
      deaf: () => this.#losses.push(...cutOff(lab, host).filter(({ at }) => at === index)),
      link: () => this.#losses.push(...split([[index], [this.#next(host).index]])),
      loss: () => this.#losses.push({ at: index, from: null, percent: 20 }),
      lock: () => holdLock(home, host).then(() => turnOff([host])),
      refuse: () => this.#undo.use(stopPostmaster(host)),
      memory: async () => this.#undo.use(await fillRedis(home)),
    };
  }

  /** Even without Kith, ext4 can confirm a sync that overlaps the error, and then lose its data. */
  async #turnReadOnly(host: LabHost): Promise<void> {
    const from = monotonicMs();
    await host.disk.turnReadOnly();
    if (host === this.#writer) this.uncopied ??= { from, to: monotonicMs() };
    this.#broken.add(host);
  }

  get #snapshot(): string {
    return join(this.#home.lab.dir, 'snapshot');
  }

  #next({ index }: LabHost): LabHost {
    return this.#home.lab.host((index + 1) % this.#home.lab.hosts.length);
  }

  /** Also waits until the other copies have writes that the snapshot lacks. */
  async #takeSnapshot(host: LabHost): Promise<Cast> {
    const home = this.#home;
    await host.disk.snapshot(this.#snapshot);
    await healed(home);
    await home.lab.hold(REVERT_MS);
    const since = monotonicMs();
    const isCopied = async (): Promise<boolean> => {
      const askedAt = monotonicMs();
      const [volume] = await home.volumes();
      // The age is rounded.
      return askedAt - ((volume?.live_copy?.age_seconds ?? Infinity) + 1) * 1_000 > since;
    };
    await until('a round of the live copy', isCopied, 1_000);
    const cast = await healed(home);
    if (cast['volume-writer'] === host) this.#copiedAt = since;
    return cast;
  }

  async #revert(host: LabHost): Promise<void> {
    const home = this.#home;
    // In a power cut of the house, no host gets the time to notice that this one is gone.
    await home.cutPower(...(this.#faults[1]?.kind === 'house' ? home.running : [host]));
    if (this.#copiedAt !== null) this.uncopied = { from: this.#copiedAt, to: monotonicMs() };
    await host.disk.revert(this.#snapshot);
  }
}

/** Moves both primaries and the volume to the host with the floating address. */
async function gather(home: MixedLab): Promise<void> {
  const moves = [
    ['pg-primary', 'pg:switch'],
    ['redis-primary', 'redis:switch'],
    ['volume-writer', 'volumes:move', 'data', '-a', NOTES_APP],
  ] as const;
  const isGathered = async (): Promise<boolean> => {
    const cast = await healed(home);
    const left = moves.filter(([role]) => cast[role] !== cast.address);
    for (const [, ...args] of left) await home.sound.kith(...args, '--peer', cast.address.name);
    return left.length === 0;
  };
  await until('one host to have all roles', isGathered, 1_000, GATHER_MS);
}

/** Dynos stay where a failover has put them. New ones go to a host without any, unless it avoids them or is slow. */
export async function spreadDynos({ lab, sound }: MixedLab): Promise<void> {
  const counts = (): readonly number[] => lab.hosts.map((host) => host.dynos(APP).length);
  for (let quantity = 1; counts().includes(0); quantity += 1) {
    if (quantity > 3 * lab.hosts.length) throw new Error(`A host gets no dyno: ${counts().join(', ')}`);
    await sound.api('PATCH', `/apps/${APP}/formation/web`, { quantity });
    await until(`${quantity} dynos`, () => counts().reduce((a, b) => a + b) === quantity, 500);
  }
}

async function holdLock(home: MixedLab, host: LabHost): Promise<void> {
  await until(`a dyno on ${host.name} to take the lock`, () =>
    home.askApp<boolean>(APP, 'postgresql/hold', host.dynos(APP), host),
  );
}

/** Open connections keep working, because other processes serve them. */
function stopPostmaster({ processes, name }: LabHost): Disposable {
  const pid = processes.find((each) => basename(readWords(each, 'cmdline')[0] ?? '') === 'postgres');
  if (pid === undefined) throw new Error(`Found no PostgreSQL server on ${name}`);
  process.kill(pid, 'SIGSTOP');
  return { [Symbol.dispose]: () => signalIfRunning(pid, 'SIGCONT') };
}

async function fillRedis(home: MixedLab): Promise<AsyncDisposable> {
  const send = (...words: readonly string[]): Promise<unknown> => home.askRows('redis/command', ...words);
  for (const key of BALLAST.keys) {
    const answer = await send('SETRANGE', key, `${BALLAST.bytes}`, 'x').catch(String);
    if (typeof answer === 'string' && answer.includes('OOM')) break;
  }
  return {
    [Symbol.asyncDispose]: async () =>
      void (await until('Redis to delete keys', () => send('DEL', ...BALLAST.keys), 1_000)),
  };
}
