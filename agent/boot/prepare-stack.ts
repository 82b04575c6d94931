import { realpath } from 'node:fs/promises';
import { STACK_IMAGE } from '../../src/api/stack.ts';
import { isAlive } from '../lib/docker/docker.ts';
import { findEngine } from '../lib/docker/engine.ts';
import { pause } from '../lib/waiting/pause.ts';
import { unlessAborted } from '../lib/waiting/unless-aborted.ts';
import { LABEL, peerHash } from '../runtimes/docker/labels.ts';
import { ownContainers } from '../runtimes/docker/own-containers.ts';
import { lastRuntime } from '../runtimes/last-runtime.ts';
import { countLeftRunning } from '../runtimes/process/left-running.ts';
import type { StackKeeper } from '../stack/stack-keeper.ts';
import type { AgentContext } from './context.ts';

/** A shorter import is not worth a second start. */
const PATIENCE_MS = 3_000;

/** The data directories whose agent has restarted after an import. If that failed, it must not restart for ever. */
const restarted = new Set<string>();

/**
 * Installs the stack image without holding up the start, because an import takes minutes on an SD card.
 * @returns `importing` if the agent must run without dynos for now. It restarts when the import ends.
 */
export async function prepareStack(
  context: AgentContext,
  stack: StackKeeper,
): Promise<'ready' | 'importing'> {
  const { config, dir, stopping, closing, tasks, log } = context;
  const found = config.runtime === 'process' ? null : await stack.status().catch(() => null);
  if (found?.engine !== true || (restarted.has(dir.path) && !found.present)) return 'ready';
  const wanted = context.view().stacks.get(process.arch) ?? null;
  const isOutdated = config.stackImage === STACK_IMAGE && wanted !== null && found.blob !== wanted.blob;
  const usedProcesses = config.runtime === 'auto' && (await lastRuntime(dir.path)) === 'process';
  // Dynos can run as they did before, while `followStack` imports the image.
  if (isOutdated && (found.present || usedProcesses)) return 'ready';

  const prepared = stack.prepare(wanted).then(() => true);
  // Dynos that outlived the last agent need their runtime. Their router still serves them.
  const mustWait = found.present || (await hasDynos(dir.path));
  const waits = mustWait ? [prepared] : [prepared, pause(PATIENCE_MS, closing).then(() => false)];
  if (await unlessAborted(Promise.race(waits), stopping)) return 'ready';
  log.info('importing the stack image; this host runs no dynos until that ends');
  tasks.run('restart with the stack image', async () => {
    await prepared;
    if (closing.aborted) return;
    restarted.add(dir.path);
    context.startOver('stay');
  });
  return 'importing';
}

async function hasDynos(dir: string): Promise<boolean> {
  if ((await countLeftRunning(dir)) > 0) return true;
  const engine = await findEngine();
  const own =
    engine === null
      ? null
      : await ownContainers({ engine, peer: peerHash(await realpath(dir)) }).catch(() => null);
  return own?.some(({ Labels, State }) => Labels[LABEL.role] === 'dyno' && isAlive(State)) ?? true;
}
