import { cpSync, globSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { disposeOnInterrupt, sweepAfterExit } from '../interrupt.ts';
import { Box, type Kit } from './box.ts';
import { Segment } from './segment.ts';
import { Uplink } from './uplink.ts';

/** RFC 5737 reserves this range for examples. */
const INTERNET = '203.0.113';
/** Every shop and home has the same range. */
const PRIVATE = '192.168.1';

export type Premises = { readonly lan: Segment; readonly uplink: Uplink };

/** A small internet with public hosts, and private networks behind NAT. */
export class World implements AsyncDisposable {
  readonly dir = mkdtempSync(join(tmpdir(), 'kith-netlab-'));
  readonly internet: Segment;
  /** Programs that end with the lab. */
  readonly servers = new DisposableStack();
  readonly #seed: number;
  readonly #boxes: Box[] = [];
  readonly #uplinks: Uplink[] = [];
  readonly #onInterrupt = disposeOnInterrupt(this);

  private constructor(internet: Segment, seed: number) {
    sweepAfterExit(this.dir);
    this.internet = internet;
    this.#seed = seed;
  }

  static async open(name: string, seed: number): Promise<World> {
    return new World(await Segment.open(`kith-${name}`, INTERNET), seed);
  }

  async addPremises(name: string): Promise<Premises> {
    const lan = await Segment.open(`${this.internet.namespace}-${name}`, PRIVATE);
    const uplink = await Uplink.open(lan, this.internet, 100 + this.#uplinks.length, this.#seed);
    this.#uplinks.push(uplink);
    return { lan, uplink };
  }

  /** The box is off, and has an empty disk. */
  async addBox(segment: Segment, number: number, kit: Kit = {}): Promise<Box> {
    const box = new Box(this.#boxes.length, this.dir, await segment.plug(number), segment, number, kit);
    this.#boxes.push(box);
    await box.disk.format();
    return box;
  }

  saveLogs(to: string): void {
    for (const file of globSync('*.log', { cwd: this.dir })) cpSync(join(this.dir, file), join(to, file));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const box of this.#boxes) box.retire();
    this.servers.dispose();
    for (const { engine } of this.#boxes) await engine?.removeCgroups();
    for (const { disk } of this.#boxes) await disk[Symbol.asyncDispose]();
    for (const uplink of this.#uplinks) uplink[Symbol.dispose]();
    rmSync(this.dir, { recursive: true, force: true, maxRetries: 10, retryDelay: 100 });
    this.#onInterrupt[Symbol.dispose]();
  }
}
