import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Clients } from './databases/clients.ts';
import type { Attempt } from './databases/verdict.ts';
import type { LabHost } from './host.ts';
import type { Lab } from './lab.ts';
import { monotonicMs } from './laptop/plan.ts';
import { cutOff } from './rounds/links.ts';

/** A lab with clients that write. It remembers the faults that it injects, so that `heal` can undo them. */
export class FaultLab implements AsyncDisposable {
  readonly lab: Lab;
  readonly clients: Clients;
  /** Hosts that were off or cut off, whose writers therefore had to wait. */
  readonly struck: Set<LabHost> = new Set();
  /** Printed below the round's line. */
  readonly remarks: string[] = [];
  readonly #off = new Set<LabHost>();
  readonly #stalled = new Set<LabHost>();
  readonly #full = new Set<LabHost>();
  readonly #notes: { readonly note: string; readonly endedAt: number }[] = [];

  constructor(lab: Lab, clients: Clients) {
    this.lab = lab;
    this.clients = clients;
  }

  get running(): readonly LabHost[] {
    return this.lab.others(...this.#off, ...this.#stalled);
  }

  protected get attempts(): readonly Attempt[] {
    return this.clients.attempts;
  }

  async mustStayDown(ms: number, why: string): Promise<void> {
    const since = monotonicMs();
    await this.lab.hold(ms);
    const ack = this.clients.acks(since).find(({ sentAt }) => sentAt > since);
    if (ack !== undefined) throw new Error(`${ack.id} was acknowledged although ${why}`);
  }

  async cutPower(...hosts: readonly LabHost[]): Promise<void> {
    for (const host of hosts) this.#markOff(host, 'loses power');
    await this.lab.cutPower(...hosts);
  }

  async endAgent(host: LabHost, signal: NodeJS.Signals): Promise<void> {
    this.#markOff(host, `gets ${signal}`);
    // The router outlives the other signals.
    if (signal !== 'SIGTERM') this.struck.delete(host);
    await host.endAgent(signal);
  }

  stallAgent(host: LabHost): void {
    this.note(`The agent of ${host.name} freezes`);
    this.#stalled.add(host);
    host.signal('SIGSTOP', 'agent');
  }

  async boot(host: LabHost, env: Readonly<Record<string, string>> = {}): Promise<void> {
    this.note(`${host.name} boots`);
    await this.lab.network.setCable(host.index, 'up');
    await host.start([], env);
    this.#off.delete(host);
  }

  async isolate(host: LabHost): Promise<void> {
    this.note(`${host.name} is cut off`);
    this.struck.add(host);
    await this.lab.network.lose(cutOff(this.lab, host));
  }

  async fillDisk(host: LabHost): Promise<void> {
    this.note(`The disk of ${host.name} fills up`);
    this.struck.add(host);
    this.#full.add(host);
    await host.disk.fill();
  }

  async heal(): Promise<void> {
    this.note('All faults end');
    for (const { disk } of this.#full) await disk.free();
    this.#full.clear();
    for (const host of this.#stalled) host.signal('SIGCONT', 'agent');
    this.#stalled.clear();
    await this.lab.network.lose([]);
    for (const { index } of this.lab.hosts) await this.lab.network.limitRate(index, null);
    await Promise.all([...this.#off].map((host) => this.boot(host)));
  }

  /** Adds a line to the writers' log. */
  note(note: string): void {
    this.#notes.push({ note, endedAt: monotonicMs() });
  }

  remark(text: string): void {
    this.note(text);
    this.remarks.push(text);
  }

  async saveLogs(to: string): Promise<void> {
    this.saveOwnLogs(to);
  }

  /** Saves the logs of the agents and the writers, which needs no answer from the cluster. */
  saveOwnLogs(to: string): void {
    this.lab.saveLogs(to);
    const zero = Date.now() - monotonicMs();
    const lines = [...this.#notes, ...this.attempts]
      .map(({ endedAt, ...rest }) => `${new Date(zero + endedAt).toISOString()} ${JSON.stringify(rest)}\n`)
      .toSorted();
    writeFileSync(join(to, 'writers.log'), lines.join(''));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.clients[Symbol.dispose]();
    await this.lab[Symbol.asyncDispose]();
  }

  #markOff(host: LabHost, what: string): void {
    this.note(`${host.name} ${what}`);
    this.#off.add(host);
    this.#stalled.delete(host);
    this.struck.add(host);
  }
}
