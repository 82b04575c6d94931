import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { inNetwork } from '../../lib/agent-process.ts';
import { kith, must, run } from '../../lib/kith.ts';
import { writeProgramImage } from '../../lib/program-image.ts';
import type { LabHost } from '../host.ts';
import type { Lab } from '../lab.ts';
import { FLOATING } from '../network.ts';

/** A real program, with a Compose project in `projects/`. */
export type Program = {
  readonly about: string;
  /** What its image holds. */
  readonly programs: readonly string[];
  /** The app that has its volume. */
  readonly keeper?: string;
  /** What its owner does once after the first start. */
  readonly setUp?: (home: Home) => Promise<void>;
  /** Uses it from the laptop, and stores the last of `marks`. Throws if that fails or an earlier mark is lost. */
  readonly use: (home: Home, marks: readonly string[]) => Promise<void>;
};

export const ADDRESS = FLOATING.ipv4;
export const HTTPS_PORT = 8_443;
export const PROJECTS = join(import.meta.dirname, 'projects');
const UP_MS = 900_000;
const CLIENT_MS = 60_000;

/** A lab with a NAS, and a laptop that knows only the floating address. */
export class Home {
  readonly lab: Lab;
  readonly nas: string;
  readonly mountPoint: string;
  /** Programs that run on the laptop until the lab ends. */
  readonly clients: AsyncDisposableStack = new AsyncDisposableStack();

  constructor(lab: Lab) {
    this.lab = lab;
    this.nas = this.folder('nas');
    this.mountPoint = this.folder('media');
  }

  folder(name: string): string {
    const folder = join(this.lab.dir, name);
    mkdirSync(folder, { recursive: true });
    return folder;
  }

  async mountNas(host: LabHost): Promise<void> {
    await host.engine?.inside('mount', '--bind', this.nas, this.mountPoint);
  }

  async install(name: string, program: Program): Promise<void> {
    const cwd = this.folder(join('projects', name));
    cpSync(join(PROJECTS, name), cwd, { recursive: true });
    await writeProgramImage(join(cwd, 'image'), program.programs);
    const options = { cwd, env: { NAS: this.mountPoint }, withinMs: UP_MS };
    must(await kith(this.lab.first.dir, ['compose:up', '--allow', 'all'], options));
    await program.setUp?.(this);
  }

  /** Runs a program on the laptop. */
  async run(program: string, ...args: readonly string[]): Promise<string> {
    const [command, ...front] = inNetwork(this.lab.network.laptop, program);
    return must(await run(command, [...front, ...args], { withinMs: CLIENT_MS })).stdout.trim();
  }

  curl(...args: readonly string[]): Promise<string> {
    return this.run('curl', '-sS', '-m', '30', '--fail-with-body', '--noproxy', '*', ...args);
  }

  /** Asks an app through the router. */
  visit(app: string, path: string, ...args: readonly string[]): Promise<string> {
    return this.curl('-H', `Host: ${app}.localhost`, ...args, `http://${ADDRESS}:8001${path}`);
  }
}

export function mustHold(text: string, ...parts: readonly string[]): void {
  const missing = parts.find((part) => !text.includes(part));
  if (missing !== undefined) throw new Error(`Expected "${missing}" in "${text.slice(0, 300)}"`);
}
