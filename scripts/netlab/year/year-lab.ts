import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { packCheckout } from '../../../test/hosts/upgrades/packages.ts';
import { inNetwork } from '../../lib/agent-process.ts';
import { allAlive } from '../check.ts';
import { Clients } from '../databases/clients.ts';
import { APP as ROWS_APP, Server } from '../databases/server.ts';
import { judge, violations, type Ack, type Attempt } from '../databases/verdict.ts';
import { FilesLab } from '../files/files-lab.ts';
import { APP as NOTES_APP } from '../files/notes-session.ts';
import type { LabHost } from '../host.ts';
import { Lab, type LabOptions } from '../lab.ts';
import { addAddress } from '../laptop/floating.ts';
import { monotonicMs } from '../laptop/plan.ts';
import { listKept } from '../mixed/audit.ts';
import { deployRows, TABLES } from '../mixed/mixed-lab.ts';
import { FLOATING, LAPTOP } from '../network.ts';
import { until } from '../until.ts';
import { PAUSE_MS } from './downtime.ts';

/** `plain` is the volume's app without a live copy. It stands for one plain host. */
export const STORES = ['volume', 'plain', 'postgresql'] as const;
export type StoreName = (typeof STORES)[number];
export const APPS = { volume: NOTES_APP, plain: 'plain', postgresql: ROWS_APP } as const;

/** The laptop writes to the floating address, and a program on the PC to that host's own router. */
export const WRITERS = ['laptop', 'pc'] as const;
export type WriterName = (typeof WRITERS)[number];

export type Notification = { readonly title: string; readonly at: number };

const TIMEOUT_MS = 6_000;
const SET_UP_MS = 600_000;
const WEBHOOK = `http://${LAPTOP.ipv4}:8080/`;
const SMALL = { NODE_OPTIONS: `--require "${join(import.meta.dirname, 'small-host.cjs')}"` };

/** A PC with all the data, and two small hosts. The cluster has the default settings. */
export class YearLab extends FilesLab {
  readonly server: Server = new Server('postgresql', () => this.running);
  readonly notifications: Notification[] = [];
  /** The requests of the busy events, for the log. */
  readonly visits: Attempt[] = [];
  /** One for each upgrade to come, oldest first. */
  readonly packages: string[] = [];
  readonly #programs = new DisposableStack();
  readonly #stores: Readonly<Record<StoreName, Clients>> = {
    volume: this.clients,
    plain: this.#programs.use(new Clients('app')),
    postgresql: this.#programs.use(new Clients('app')),
  };
  /** The ids of the writes and kept copies that an audit has named. */
  readonly #reported = new Set<string>();
  #forgivenEpoch: number | null = 1;

  static override async open(options: Pick<LabOptions, 'hosts' | 'seed' | 'hasDocker'>): Promise<YearLab> {
    return new YearLab(await Lab.open({ ...options, startsOff: true }), new Clients('app'));
  }

  async furnish(upgrades: number, hasLimits: boolean): Promise<void> {
    const { lab } = this;
    const pc = lab.first;
    // The checkout may change during the run.
    for (let number = 1; number <= upgrades; number += 1)
      this.packages.push(packCheckout(lab.dir, `99.0.${number}`));
    for (const host of lab.hosts) {
      host.disk.canSlowDown = hasLimits && host !== pc;
      await host.disk.format(host === pc ? '12G' : '3G');
      if (hasLimits) await host.cgroups.create();
    }
    await Promise.all([this.#furnishPc(), ...lab.others(pc).map(async ({ engine }) => engine?.boot())]);
    await lab.joinOthers(SMALL);
    await allAlive(lab.hosts);
    // The first copies start now, so a loaded machine may not confirm this in time.
    await until('a second dyno', () => pc.api('PATCH', `/apps/${ROWS_APP}/formation/web`, { quantity: 2 }));
    for (const store of STORES) for (const writer of WRITERS) this.#startWriter(store, writer);
    await this.#receiveNotifications();
    await until('copies that can take over', () => this.mustBeProtected(), 2_000, SET_UP_MS);
  }

  override boot(host: LabHost): Promise<void> {
    return super.boot(host, host === this.lab.first ? {} : SMALL);
  }

  acks(store: StoreName, writer: WriterName, since: number): readonly Ack[] {
    return this.#stores[store].acks(since).filter((ack) => ack.writer === `${store}-${writer}`);
  }

  /** Throws unless each writer's latest write began after `since`, and succeeded. */
  mustWrite(since: number): true {
    for (const store of STORES)
      for (const name of WRITERS.map((writer) => `${store}-${writer}`)) {
        const last = this.#stores[store].attempts.findLast(({ writer }) => writer === name);
        if (last !== undefined && 'error' in last) throw new Error(`${name}: ${last.error}`);
        if (last === undefined || last.sentAt < since) throw new Error(`${name} has no answer`);
      }
    return true;
  }

  async mustBeProtected(): Promise<true> {
    await Promise.all([this.ready(0), this.server.ready(0)]);
    return true;
  }

  /** The stores that are not on the PC. */
  async away(): Promise<readonly StoreName[]> {
    const pc = this.lab.first;
    const [[volume], { primary }] = await Promise.all([this.volumes(pc), this.server.status(pc)]);
    const hosts = { volume: volume?.peer.name, plain: pc.name, postgresql: primary.peer.name };
    return STORES.filter((store) => hosts[store] !== pc.name);
  }

  /**
   * Each failover doubles the wait for a return, until two days pass without one. This stands in for those days, but
   * only once the primary has returned by itself.
   */
  async forgetFailures(): Promise<void> {
    const pc = this.lab.first;
    const { epoch, primary, survives } = await this.server.status(pc);
    if (epoch === this.#forgivenEpoch || primary.peer.id !== pc.peer || survives !== 'automatic') return;
    await this.server.stayOn(pc);
    this.#forgivenEpoch = epoch;
  }

  /** Reports missing writes, two writers and kept data, each only once. */
  async audit(): Promise<readonly string[]> {
    const read = STORES.map(async (store) => {
      const acks = this.#stores[store].acks().filter(({ id }) => !this.#reported.has(id));
      const ids = await this.askApp<string[]>(APPS[store], `${prefixOf(store)}ids`, []);
      return { store, verdict: judge(acks, new Set(ids)) };
    });
    const stores = await Promise.all(read);
    const kept = (await listKept(this)).filter(({ id }) => !this.#reported.has(id));
    const named = stores.flatMap(({ verdict }) => [...verdict.lost, ...verdict.rivals]);
    for (const { id } of [...named, ...kept]) this.#reported.add(id);
    return [
      ...stores.flatMap(({ store, verdict }) => violations(verdict, null).map((text) => `${store}: ${text}`)),
      ...kept.map((copy) => `Data was set aside: ${JSON.stringify(copy)}`),
    ];
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    this.#programs.dispose();
    await super[Symbol.asyncDispose]();
  }

  protected override get attempts(): readonly Attempt[] {
    return [...STORES.flatMap((store) => this.#stores[store].attempts), ...this.visits];
  }

  async #furnishPc(): Promise<void> {
    const { lab } = this;
    const contents = { files: 20, databaseBytes: 1e5, isTied: false };
    await lab.first.start();
    await addAddress(lab, FLOATING.ipv4);
    await Promise.all([
      this.deploy(contents),
      this.deploy(contents, APPS.plain),
      deployRows(lab, [this.server]),
    ]);
    await lab.first.kith('volumes:replicate', 'data', '--off', '-a', APPS.plain);
    for (const text of TABLES)
      await until(text, () => this.askApp(ROWS_APP, 'postgresql/query', [text]), 1_000, SET_UP_MS);
  }

  #startWriter(store: StoreName, writer: WriterName): void {
    const { first, network } = this.lab;
    const [from, to] = writer === 'pc' ? [first.network, '127.0.0.1'] : [network.laptop, FLOATING.ipv4];
    const url = `http://${APPS[store]}@${to}:8001/${prefixOf(store)}`;
    this.#stores[store].add(from, [
      { name: `${store}-${writer}`, url, timeoutMs: TIMEOUT_MS, pauseMs: PAUSE_MS },
    ]);
  }

  async #receiveNotifications(): Promise<void> {
    const { first, network } = this.lab;
    const [command, ...front] = inNetwork(network.laptop, process.execPath);
    const args = [...front, join(import.meta.dirname, 'receiver.ts'), WEBHOOK];
    const child = this.#programs.use(spawn(command, args, { stdio: ['pipe', 'pipe', 'inherit'] }));
    createInterface({ input: child.stdout }).on('line', (line) => {
      this.note(`Notification ${line}`);
      this.notifications.push({ ...(JSON.parse(line) as Omit<Notification, 'at'>), at: monotonicMs() });
    });
    await first.kith('networks:allow', LAPTOP.ipv4);
    await first.api('POST', '/kith/notifications', { url: WEBHOOK });
  }
}

export function prefixOf(store: StoreName): string {
  return store === 'postgresql' ? `${store}/` : '';
}
