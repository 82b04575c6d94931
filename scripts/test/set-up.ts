/* Meets the needs of the tests, as far as this host and user allow. `test/helpers/needs.ts` lists them. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { open, readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { readScript } from '../../outside/read-script.ts';
import { findStackEngine } from '../../agent/lib/docker/stack-engine.ts';
import { STACK_IMAGE } from '../../src/api/stack.ts';
import { DEFAULT_STACK, NEWEST_STACK, type StackSpec } from '../../src/stacks.ts';
import {
  CONDA_DIR,
  isMet,
  missingConda,
  missingPackages,
  NEED_NAMES,
  NEEDS,
  needsRoot,
  type Need,
  type NeedName,
} from '../../test/helpers/needs.ts';
import { ROOT } from '../lib/agent-process.ts';
import { run } from '../lib/kith.ts';

const STEP_MS = 3_600_000;
const ENGINE_START_MS = 60_000;
const ENGINE_STOP_MS = 30_000;
const ERROR_LINES = 30;

const MOUNT_CGROUPS = readScript(import.meta.dirname, 'mount-cgroups.sh');

/** What `fresh-machine.sh` needs on this host. */
export const FRESH_MACHINE: Need = {
  packages: {
    ...NEEDS.bubblewrap.packages,
    eatmydata: '/usr/bin/eatmydata',
    mmdebstrap: '/usr/bin/mmdebstrap',
  },
};

let listsUpdated: Promise<boolean> | undefined;

/** @param mayUseRoot allow the tests that mount disks, change networks and start containers */
export async function unmetNeeds(mayUseRoot: boolean): Promise<NeedName[]> {
  const unmet = NEED_NAMES.filter((name) => (!mayUseRoot && needsRoot(NEEDS[name])) || !isMet(NEEDS[name]));
  return unmet.includes('docker') || (await hasStack()) ? unmet : [...unmet, 'docker'];
}

export async function installPackages(needs: readonly Need[] = Object.values(NEEDS)): Promise<void> {
  await Promise.all([installDebian(needs), installConda(needs)]);
}

async function installConda(needs: readonly Need[]): Promise<void> {
  for (const name of needs.flatMap(missingConda)) {
    say(`Installing ${name} from conda-forge with micromamba`);
    const flags = [
      '--yes',
      '--override-channels',
      '--channel=conda-forge',
      `--prefix=${join(CONDA_DIR, name)}`,
    ];
    await step(`install ${name}`, 'env', ['micromamba', 'create', ...flags, name]);
  }
}

/** Installs the missing packages, as root on a host with apt. */
async function installDebian(needs: readonly Need[]): Promise<void> {
  const missing = [...new Set(needs.flatMap(missingPackages))];
  if (missing.length === 0 || process.getuid?.() !== 0 || !existsSync('/usr/bin/apt-get')) return;
  say(`Installing Debian packages for the tests: ${missing.join(' ')}`);
  await (listsUpdated ??= step('update the package lists', 'apt-get', ['update', '-qq']));
  // One unknown name fails the whole installation, and other releases than Debian 12 may lack a package.
  const { stdout } = await run('apt-cache', ['show', '--no-all-versions', ...missing]);
  const known = missing.filter((name) => stdout.includes(`Package: ${name}\n`));
  const flags = ['-y', '-qq', '--no-install-recommends', '--no-remove', '-o', 'DPkg::Lock::Timeout=300'];
  await step('install the packages', 'apt-get', ['install', ...flags, ...known]);
}

export async function mountCgroups(): Promise<void> {
  if (isMet(NEEDS.docker)) await step('mount the cgroups', 'sh', ['-c', MOUNT_CGROUPS]);
}

/** Starts a Docker Engine unless one is running. Disposal stops only an Engine that was started here. */
export async function startEngine(scratch: string): Promise<AsyncDisposable | null> {
  if (!isMet(NEEDS.docker) || (await findStackEngine()) !== null) return null;
  const path = join(scratch, 'dockerd.log');
  await using log = await open(path, 'a');
  // Docker picks the best storage driver for the disk. On some disks only vfs works, and it must be named.
  for (const args of [[], ['--storage-driver=vfs']]) {
    const engine = spawn('dockerd', args, { stdio: ['ignore', log.fd, log.fd] });
    if (await isReady(engine)) return { [Symbol.asyncDispose]: () => stop(engine) };
    await stop(engine);
  }
  say(`Cannot start the Docker Engine:\n${endOf(await readFile(path, 'utf8'))}`);
  return null;
}

export async function hasStack(): Promise<boolean> {
  return ((await (await findStackEngine())?.image(STACK_IMAGE)) ?? null) !== null;
}

/** Builds the stack image, if the Docker tests can run here. @returns false if the build failed */
export async function buildStack(scratch: string): Promise<boolean> {
  if (!isMet(NEEDS.docker) || (await findStackEngine()) === null) return true;
  return await runStackScript(DEFAULT_STACK, ['--out', join(scratch, 'stack.tar.zst')]);
}

/** The file of the newest stack. It is built unless KITH_TEST_STACK names an existing one. */
export async function newestStackFile(scratch: string): Promise<string> {
  const file = resolve(process.env['KITH_TEST_STACK'] || join(scratch, 'newest.tar.zst'));
  if (existsSync(file) || (await runStackScript(NEWEST_STACK, ['--no-image', '--out', file]))) return file;
  throw new Error('Cannot build the stack (see above)');
}

async function runStackScript({ name, suite }: StackSpec, flags: readonly string[]): Promise<boolean> {
  say(`Building the stack "${name}" for the Docker tests`);
  const args = ['--suite', suite, '--level', '1', ...flags];
  const began = performance.now();
  // The Docker tests wait for this, so it goes before the tests that already run.
  const urgently = ['-n', '-15', join(ROOT, 'scripts', 'stack')];
  const isBuilt = await step('build the stack image', 'nice', [...urgently, ...args]);
  if (isBuilt) say(`Built the stack image in ${Math.round((performance.now() - began) / 1_000)} s`);
  return isBuilt;
}

async function isReady(engine: ChildProcess): Promise<boolean> {
  engine.on('error', (error) => say(`Cannot run dockerd: ${error.message}`));
  const deadline = performance.now() + ENGINE_START_MS;
  while (isRunning(engine) && performance.now() < deadline) {
    if ((await findStackEngine()) !== null) return true;
    await sleep(250);
  }
  return false;
}

/** Docker stops its own containers and containerd. */
async function stop(engine: ChildProcess): Promise<void> {
  if (!isRunning(engine)) return;
  const timer = setTimeout(() => engine.kill('SIGKILL'), ENGINE_STOP_MS);
  engine.kill();
  await once(engine, 'exit');
  clearTimeout(timer);
}

function isRunning(child: ChildProcess): boolean {
  return child.exitCode === null && child.signalCode === null;
}

/** Runs a program quietly. A failure is printed, not thrown, because most tests can still run. */
async function step(what: string, program: string, args: readonly string[]): Promise<boolean> {
  const env = { DEBIAN_FRONTEND: 'noninteractive' };
  const { status, stdout, stderr } = await run(program, args, { env, withinMs: STEP_MS });
  if (status !== 0) say(`Cannot ${what}:\n${endOf(stdout + stderr)}`);
  return status === 0;
}

function endOf(text: string): string {
  return text.trimEnd().split('\n').slice(-ERROR_LINES).join('\n');
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
