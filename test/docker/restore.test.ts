// @module-tag docker
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { AgentProcess } from '../../scripts/lib/agent-process.ts';
import { builtLauncher } from '../../scripts/lib/built-kith.ts';
import { killHost } from '../../scripts/lib/host-processes.ts';
import { kith, must, run } from '../../scripts/lib/kith.ts';
import { writeSmallStack } from '../../scripts/lib/small-stack.ts';
import { LabEngine } from '../../scripts/netlab/engine.ts';
import { tempDir } from '../helpers/temp-dir.ts';

type Cli = (...words: string[]) => Promise<string>;

/** A host with its own network, and an Engine that has no image. */
async function startHost(parts: AsyncDisposableStack, root: string, name: string): Promise<Cli> {
  const [dir, network] = [join(root, name), `${basename(root)}-${name}`];
  must(await run('ip', ['netns', 'add', network]));
  parts.defer(async () => void (await run('ip', ['netns', 'delete', network])));
  must(await run('ip', ['-n', network, 'link', 'set', 'lo', 'up']));
  const engine = new LabEngine(`${dir}-docker`, network);
  engine.kind = 'current';
  parts.defer(() => engine.removeCgroups());
  parts.defer(() => engine.powerOff());
  engine.hasStack = false;
  await engine.boot();
  parts.defer(() => killHost(dir));
  await AgentProcess.start({
    dir,
    name,
    network,
    program: engine.launcher,
    env: { DOCKER_HOST: engine.host },
  });
  const env = { KITH_BACKUP_PASSPHRASE: 'twelve green apples' };
  return async (...words) => must(await kith(dir, words, { cwd: '/', env, program: builtLauncher() })).stdout;
}

test(
  'a restore gives the stack to an empty Engine before it starts a database',
  { timeout: 900_000 },
  async () => {
    await using dir = await tempDir();
    const [stack, backup] = [join(dir.path, 'stack.tar.zst'), join(dir.path, 'home.tar.age')];
    await writeSmallStack(stack);
    await using lost = new AsyncDisposableStack();
    const old = await startHost(lost, dir.path, 'old');
    await old('stack:import', stack);
    await expect
      .poll(async () => JSON.parse(await old('peers', '--json')), { timeout: 300_000, interval: 1_000 })
      .toMatchObject([{ runtime: 'docker' }]);
    await old('apps:create', 'shop', '--no-remote');
    await old('providers:run', 'kith-postgresql');
    await old('addons:create', 'kith-postgresql', '--wait', '-a', 'shop');
    await old('pg:psql', '-a', 'shop', '-c', `CREATE TABLE jars AS SELECT 'plums' AS fruit`);
    await old('cluster:backup', backup);
    await lost.disposeAsync();

    await using parts = new AsyncDisposableStack();
    const fresh = await startHost(parts, dir.path, 'fresh');
    await fresh('cluster:restore', backup);
    expect(JSON.parse(await fresh('peers', '--json'))).toMatchObject([
      { runtime: 'docker', runtime_down: null },
    ]);
    expect(await fresh('pg:psql', '-a', 'shop', '-c', 'TABLE jars')).toContain('plums');
  },
);
