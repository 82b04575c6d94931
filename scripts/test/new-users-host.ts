/*
 * What a new user gets: a current Engine with the containerd store, the newest stack, and agents with the service's
 * rights. The Engine and its tests share a network and mounts that are private, so they cannot disturb the host's Engine.
 */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import Docker from 'dockerode';
import { StackEngine } from '../../agent/lib/docker/stack-engine.ts';
import { unitText } from '../../cli/lib/hosts/service/unit.ts';
import { readScript } from '../../outside/read-script.ts';
import { NEWEST_STACK } from '../../src/stacks.ts';
import { inNetwork, ROOT } from '../lib/agent-process.ts';
import { builtKith } from '../lib/built-kith.ts';
import { must, run } from '../lib/kith.ts';
import { LabEngine } from '../netlab/engine.ts';

const IMPORT_MS = 1_800_000;
/** Root's TMPDIR may be closed to other users. */
const TEMP = '/tmp';

/**
 * @param parts stops the host and deletes its files on disposal
 * @returns the words to put before a command, so that it runs on that host
 */
export async function startNewUsersHost(
  parts: AsyncDisposableStack,
  stackFile: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const dir = await mkdtemp(join(TEMP, 'kith-host-'));
  parts.defer(() => rm(dir, { recursive: true, force: true, maxRetries: 5 }));
  await chmod(dir, 0o755);
  const network = basename(dir);
  must(await run('ip', ['netns', 'add', network]));
  parts.defer(async () => void (await run('ip', ['netns', 'delete', network])));
  must(await run('ip', ['-n', network, 'link', 'set', 'lo', 'up']));

  const engine = new LabEngine(join(dir, 'docker'), network);
  engine.kind = 'current';
  parts.defer(() => engine.removeCgroups());
  parts.defer(() => engine.powerOff());
  engine.hasStack = false;
  await engine.boot();
  const launcher = await installKith(engine, dir);
  await importStack(engine, stackFile, AbortSignal.any([signal, AbortSignal.timeout(IMPORT_MS)]));
  return [
    ...inNetwork(network, 'nsenter'),
    engine.mounts,
    'env',
    `--chdir=${ROOT}`,
    `TMPDIR=${TEMP}`,
    `DOCKER_HOST=${engine.host}`,
    `KITH_TEST_STACK=${stackFile}`,
    `KITH_TEST_SERVICE=${launcher}`,
  ];
}

/** The checkout may be in a folder that only root can enter, and access(2) ignores capabilities. @returns the launcher */
async function installKith(engine: LabEngine, dir: string): Promise<string> {
  const folders = { dist: builtKith(), node_modules: join(ROOT, 'node_modules') };
  for (const [name, source] of Object.entries(folders)) {
    await mkdir(join(dir, name));
    await engine.inside('mount', '--bind', '--read-only', source, join(dir, name));
  }
  const launcher = join(dir, 'kith');
  const script = readScript(import.meta.dirname, 'as-service.sh', {
    GROUPS: unitValues('SupplementaryGroups').join(),
    AMBIENT: capabilities('AmbientCapabilities'),
    BOUNDING: capabilities('CapabilityBoundingSet'),
  });
  await writeFile(launcher, script, { mode: 0o755 });
  return launcher;
}

function unitValues(key: string): readonly string[] {
  return unitText({ hasDocker: true })
    .split('\n')
    .filter((line) => line.startsWith(`${key}=`))
    .flatMap((line) => line.slice(key.length + 1).split(' '));
}

/** In the form that setpriv reads. */
function capabilities(key: string): string {
  return ['-all', ...unitValues(key).map((name) => name.replace('CAP_', '+').toLowerCase())].join();
}

/** Agents recognise the image by its label, so none of them imports it again. */
async function importStack({ host }: LabEngine, file: string, signal: AbortSignal): Promise<void> {
  const hash = createHash('sha256');
  await pipeline(createReadStream(file), hash);
  const engine = new StackEngine(new Docker({ socketPath: new URL(host).pathname }));
  await engine.import(NEWEST_STACK.image, hash.digest('hex'), file, signal);
}
