import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { AS_INSTALLED, entryNames, planEntry, readEntry } from '../cli/lib/deploys/catalogue/entries.ts';
import { exampleFor } from '../cli/lib/deploys/catalogue/questions.ts';
import type { BackupResource, BackupScheduleResource } from '../src/api/data/backup.ts';
import { writeFiles } from '../test/deploys/compose/folder.ts';
import { pushStandIns, shapeOf } from '../test/deploys/compose/stand-ins.ts';
import { eventually } from '../test/helpers/eventually.ts';
import { startRegistry, type TestRegistry } from '../test/helpers/images.ts';
import { tempDir } from '../test/helpers/temp-dir.ts';
import { tryReal } from './catalogue/try-real.ts';
import { AgentProcess, inNetwork } from './lib/agent-process.ts';
import { appRequest } from './lib/app-request.ts';
import { kith, must, run } from './lib/kith.ts';
import { askApi } from './lib/peer-api.ts';
import { LabEngine } from './netlab/engine.ts';

/**
 * `npm run catalogue [-- NAME...]` installs catalogue entries on a temporary agent, from stand-in images in a registry on
 * loopback. It needs root, Docker, and Debian's docker-registry and busybox-static. For `--real`, see `catalogue/try-real.ts`.
 */
const NETWORK_VAR = 'KITH_CATALOGUE_NETWORK';
const COMMAND_MS = 600_000;
const names = process.argv.length > 2 ? process.argv.slice(2) : entryNames();
const entered = process.env[NETWORK_VAR];
if (names.includes('--real')) await tryReal(names.filter((name) => name !== '--real'));
else await (entered === undefined ? runInOwnNetwork() : tryEntries(entered));

/** Entries publish ports and use their host's network. */
async function runInOwnNetwork(): Promise<void> {
  const network = `kith-catalogue-${process.pid}`;
  must(await run('ip', ['netns', 'add', network]));
  try {
    must(await run('ip', ['-n', network, 'link', 'set', 'lo', 'up']));
    const [command, ...front] = inNetwork(network, process.execPath);
    const env = { ...process.env, [NETWORK_VAR]: network };
    process.exitCode =
      spawnSync(command, [...front, import.meta.filename, ...names], { env, stdio: 'inherit' }).status ?? 1;
  } finally {
    await run('ip', ['netns', 'delete', network]);
  }
}

async function tryEntries(network: string): Promise<void> {
  await using dir = await tempDir('kith-catalogue-');
  await using registry = await startRegistry();
  await using stack = new AsyncDisposableStack();
  const engine = new LabEngine(join(dir.path, 'docker'), network);
  stack.defer(() => engine.removeCgroups());
  stack.defer(() => engine.powerOff());
  await engine.boot();
  process.env['DOCKER_HOST'] = engine.host;
  const agent = await AgentProcess.start({
    dir: join(dir.path, 'agent'),
    name: 'catalogue',
    args: ['--runtime', 'docker'],
    program: engine.launcher,
  });
  stack.defer(() => agent.stop());
  writeFiles(dir.path, { 'library/mark': '' });
  await registry.allow({ kith: (words) => runKith(agent, ...words) });
  for (const name of names) {
    const result = await tryEntry(name, agent, registry, join(dir.path, 'library')).catch(
      (error: unknown) => {
        process.exitCode = 1;
        return String(error);
      },
    );
    process.stdout.write(`${name}: ${result}\n`);
    await kith(agent.dir, ['compose:down', '-p', name, '--volumes', '--confirm', name]);
  }
}

async function tryEntry(
  name: string,
  agent: AgentProcess,
  registry: TestRegistry,
  folder: string,
): Promise<string> {
  const entry = readEntry(name);
  if (entry.asks.some(({ kind }) => kind === 'serial')) return 'skipped, because it needs a device';
  const { services, stores } = planEntry(entry, AS_INSTALLED);
  const main = services.find(({ app }) => app === name);
  assert(main !== undefined);
  await pushStandIns(registry, name, name);
  const answers = entry.asks.map(
    (ask) => `--set=${ask.name}=${ask.kind === 'folder' && ask.default === null ? folder : exampleFor(ask)}`,
  );
  await runKith(agent, 'catalogue:install', name, '--mirror', registry.host, '--allow', 'all', ...answers);
  const page = async (): Promise<string> =>
    main.type === 'web'
      ? (await appRequest(agent.ready.http, name)).body
      : (await run('busybox', ['wget', '-qO-', '-Y', 'off', `http://127.0.0.1:${shapeOf(main)?.port}`]))
          .stdout;
  await eventually(async () => (await page()) === name, { withinMs: 60_000 });
  const backedUp = stores.filter((store) => !entry.caches.includes(store.name)).length;
  await backUpNow(agent, name, backedUp);
  const { backups }: { backups: readonly BackupResource[] } = JSON.parse(
    await runKith(agent, 'backups', '--json'),
  );
  const saved = backups.filter(({ app, status }) => app?.name.startsWith(name) && status === 'succeeded');
  assert.equal(new Set(saved.map(({ subject }) => subject)).size, backedUp);
  assert.match(await runKith(agent, 'catalogue:set', name), /Nothing to update/);
  return 'installed, responds and is backed up';
}

/** Runs the policy's schedules, which would otherwise wait for a minute, or without restic for the night. */
async function backUpNow(agent: AgentProcess, name: string, count: number): Promise<void> {
  const find = async (): Promise<readonly BackupScheduleResource[]> => {
    const all = (await askApi(agent, 'GET', '/kith/backup-schedules')) as readonly BackupScheduleResource[];
    return all.filter(({ app }) => app?.name.startsWith(name));
  };
  await eventually(async () => (await find()).length === count, { withinMs: 60_000, everyMs: 500 });
  for (const { id } of await find()) await runKith(agent, 'backups:run', id);
}

async function runKith({ dir }: AgentProcess, ...words: readonly string[]): Promise<string> {
  return must(await kith(dir, words, { withinMs: COMMAND_MS })).stdout;
}
