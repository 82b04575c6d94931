import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { AS_INSTALLED, planEntry, readEntry } from '../../cli/lib/deploys/catalogue/entries.ts';
import { exampleFor } from '../../cli/lib/deploys/catalogue/questions.ts';
import { readScript } from '../../outside/read-script.ts';
import { findChromium, startChromium } from '../lib/chromium.ts';
import { kith, must, run } from '../lib/kith.ts';
import { Avahi } from '../netlab/avahi.ts';
import type { LabHost } from '../netlab/host.ts';
import { disposeOnInterrupt } from '../netlab/interrupt.ts';
import { Lab } from '../netlab/lab.ts';
import { LAPTOP } from '../netlab/network.ts';
import { until } from '../netlab/until.ts';
import { MIRROR, ProgramRegistry } from './program-registry.ts';

/** A person at the laptop, who knows what the installation printed. */
export type Visitor = {
  /** Has no cookies yet. Its paths are relative to `url`. */
  readonly page: Page;
  /** Empty if the program has no URL. */
  readonly url: string;
  /** The one that Kith generated, or else one to choose. */
  readonly password: string;
  readonly host: LabHost;
  readonly hostAddress: string;
  /** Runs a program on the laptop, and returns its output. */
  readonly shell: (...command: readonly string[]) => Promise<string>;
};

export const ZIGBEE = new URL(`tcp://${LAPTOP.ipv4}:9999`);

const PLUG_ADAPTER = readScript(import.meta.dirname, 'plug-adapter.sh');
const START_MS = 900_000;
const PAGE_MS = 180_000;

/** One host with Docker, and a laptop that finds its apps through Avahi. */
export class ProgramLab implements AsyncDisposable {
  readonly #lab: Lab;
  readonly #laptop: Avahi;
  readonly #registry: ProgramRegistry;
  readonly #stack: AsyncDisposableStack;

  private constructor(lab: Lab, laptop: Avahi, registry: ProgramRegistry, stack: AsyncDisposableStack) {
    this.#lab = lab;
    this.#laptop = laptop;
    this.#registry = registry;
    this.#stack = stack;
    stack.use(disposeOnInterrupt(this));
  }

  static async open(): Promise<ProgramLab> {
    await using stack = new AsyncDisposableStack();
    const lab = stack.use(await Lab.open({ hosts: 1, seed: 0, hasDocker: true, startsOff: true }));
    const laptop = stack.use(await Avahi.start(lab.network.laptop, 'laptop', lab.dir));
    const registry = stack.use(new ProgramRegistry(lab.network.laptop, lab.dir));
    const adapter = [
      process.execPath,
      join(import.meta.dirname, 'zigbee-adapter.ts'),
      ZIGBEE.hostname,
      ZIGBEE.port,
    ];
    stack.use(spawn('nsenter', [...laptop.namespaces, ...adapter], { stdio: 'ignore' }));
    const launcher = `#!/bin/sh\nexec nsenter ${laptop.namespaces.join(' ')} '${findChromium()}' "$@"\n`;
    writeFileSync(join(lab.dir, 'chromium'), launcher, { mode: 0o755 });
    mkdirSync(join(lab.dir, 'media'));
    await lab.first.disk.format('32G');
    await boot(lab);
    // `kith service:install` sets these.
    await lab.first.kith('cluster:set', 'local-names=on', 'web-ports=80,443');
    await lab.first.kith('networks:allow', LAPTOP.ipv4);
    await until('the registry', () => lab.first.kith('registries:add', MIRROR, '--plain-http', '--shared'));
    return new ProgramLab(lab, laptop, registry, stack.move());
  }

  /** Returns what Kith printed. */
  async install(name: string): Promise<string> {
    const { first, dir } = this.#lab;
    const entry = readEntry(name);
    for (const { source } of planEntry(entry, AS_INSTALLED).services)
      if (source.tag === 'image') await this.#registry.push(source.image);
    const answers = entry.asks.map(
      (ask) =>
        `--set=${ask.name}=${ask.kind === 'folder' && ask.default === null ? join(dir, 'media') : exampleFor(ask)}`,
    );
    const peer = entry.asks.some(({ kind }) => kind === 'serial') ? ['--peer', first.name] : [];
    const words = ['catalogue:install', name, '--mirror', MIRROR, '--allow', 'all', ...answers, ...peer];
    return must(await kith(first.dir, words, { withinMs: START_MS })).stdout;
  }

  /** Waits for the first URL in `printed`, and lets a new visitor act. */
  async visit(name: string, printed: string, act: (visitor: Visitor) => Promise<void>): Promise<void> {
    const { first: host, dir, network } = this.#lab;
    const url = /https?:\/\/[^\s/]+/.exec(printed)?.[0] ?? '';
    const hint = /To see the password: kith (.+)/.exec(printed)?.[1];
    const password = hint === undefined ? 'Plum-7-orchard-Wren' : await host.kith(...hint.split(' '));
    const shell: Visitor['shell'] = async (...command) =>
      must(await run('nsenter', [...this.#laptop.namespaces, ...command])).stdout;
    if (url !== '') await until(url, () => shell('curl', '-fsSm30', '--noproxy', '*', url), 2_000, START_MS);
    await using browser = await startChromium(join(dir, 'chromium'), '*.local');
    const page = await browser.newPage({ baseURL: url, locale: 'en-US', reducedMotion: 'reduce' });
    page.setDefaultTimeout(PAGE_MS);
    try {
      await act({ page, url, password, host, hostAddress: network.address(0), shell });
    } catch (cause) {
      const shown = await page.locator('body').ariaSnapshot().catch(String);
      const log = await host.kith('logs', '-n', '15', '--source', 'app', '-a', name);
      throw new Error([String(cause), page.url(), shown.slice(0, 4_000), log].join('\n'), { cause });
    }
  }

  /** The data directory, with all volumes, loses its unsynced writes. Then the host boots again. */
  async cutPower(): Promise<void> {
    await this.#lab.cutPower(this.#lab.first);
    await boot(this.#lab);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }
}

async function boot({ first, network, dir }: Lab): Promise<void> {
  assert(first.engine !== null);
  await network.setCable(first.index, 'up');
  await first.engine.boot();
  await first.engine.inside('sh', '-ec', PLUG_ADAPTER, join(dir, 'dev'));
  await first.start(['--https', '8443']);
}
