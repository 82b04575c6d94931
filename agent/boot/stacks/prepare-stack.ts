import { realpath } from 'node:fs/promises';
import type { ContainerInfo } from 'dockerode';
import { planStackStart } from '../../../src/deploys/stack/plan-stack-start.ts';
import { IMPORTING_STACK, NO_STACK } from '../../../src/deploys/stack/stack-order.ts';
import { DEFAULT_STACK } from '../../../src/stacks.ts';
import { readRestoreRecord } from '../../data/backups/cluster/restore-record.ts';
import { isAlive } from '../../lib/docker/docker.ts';
import { findEngine } from '../../lib/docker/engine.ts';
import { StackEngine } from '../../lib/docker/stack-engine.ts';
import { Toolbox } from '../../lib/docker/toolbox.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { unlessAborted } from '../../lib/waiting/unless-aborted.ts';
import { LABEL, peerHash } from '../../dynos/runtimes/docker/labels.ts';
import { ownContainers } from '../../dynos/runtimes/docker/own-containers.ts';
import { lastRuntime } from '../../dynos/runtimes/last-runtime.ts';
import { countLeftRunning } from '../../dynos/runtimes/process/left-running.ts';
import type { StackKeeper } from '../../deploys/stack/stack-keeper.ts';
import type { AgentContext } from '../context.ts';
import type { HostStacks } from './host-stacks.ts';

/** A shorter import is not worth a second start. */
const PATIENCE_MS = 3_000;
const LOOK_MS = 2_000;

/** The data directories whose agent has restarted after an import. */
const restarted = new Set<string>();

/** @returns why the agent must run without dynos, or null. It restarts when that reason ends. */
export async function prepareStack(context: AgentContext, stacks: HostStacks): Promise<string | null> {
  if (stacks.opensWithHelpers) return null;
  if ((await install(context, stacks.base)) === 'importing') return IMPORTING_STACK;
  if (!(await mustAwaitStack(context, stacks.base))) return null;
  const { view, chores, log } = context;
  log.warn('this host runs no dynos until it has a stack image; see `kith stack`');
  let isPresent = false;
  chores.keep({
    name: 'look for the first stack image',
    isDue: () => !isPresent,
    everyMs: LOOK_MS,
    async run() {
      isPresent = (await stacks.baseIn(view()).status()).present;
      if (isPresent) context.startOver('stay');
    },
  });
  return NO_STACK;
}

/** Only a running agent can build the stack, receive it from a user, or fetch it from other peers. */
async function mustAwaitStack({ config, dir }: AgentContext, stack: StackKeeper): Promise<boolean> {
  if (config.runtime !== 'docker' || config.stackImage !== DEFAULT_STACK.image) return false;
  // `openRuntime` reports an Engine that does not answer.
  const found = await stack.status().catch(() => null);
  return (
    found?.engine === true && !found.present && !(await hasDynos(dir.path, await liveContainers(dir.path)))
  );
}

/**
 * Installs the stack image without holding up the start, because an import takes minutes on an SD card.
 * @returns `importing` if the agent must run without dynos for now. It restarts when the import ends.
 */
async function install(context: AgentContext, stack: StackKeeper): Promise<'ready' | 'importing'> {
  const { config, dir, stopping, closing, tasks, log } = context;
  const found = config.runtime === 'process' ? null : await stack.status().catch(() => null);
  if (found?.engine !== true) return 'ready';
  const containers = found.present ? [] : await liveContainers(dir.path);
  const wanted = stack.wanted(context.view());
  // A damaged record must not stop the start. The restore's own chore reports it.
  const restore = await readRestoreRecord({ dir, localPeer: context }).catch(() => null);
  const plan = planStackStart({
    isPresent: found.present,
    isOutdated: wanted !== null && found.blob !== wanted.blob,
    usedProcesses: config.runtime === 'auto' && (await lastRuntime(dir.path)) === 'process',
    isRestoring: restore?.isFinished === false,
    hasDynos: await hasDynos(dir.path, containers),
    hasToolbox: !found.present && (await hasToolbox(found.image)),
    hasRestarted: restarted.has(dir.path),
  });
  if (plan === 'skip') return 'ready';

  // The keeper logs a failure, and ends the import when it is disposed.
  const prepared = stack.prepare(wanted).then(() => true);
  if (plan === 'background') return 'ready';
  const waits = plan === 'wait' ? [prepared] : [prepared, pause(PATIENCE_MS, closing).then(() => false)];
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

async function hasToolbox(stack: string): Promise<boolean> {
  const engine = await findEngine();
  if (engine === null) return false;
  const looking = new StackEngine(engine).image(new Toolbox(engine, stack).name);
  return (await looking.catch(() => null)) !== null;
}

async function hasDynos(dir: string, containers: readonly ContainerInfo[] | null): Promise<boolean> {
  return (
    (containers?.some(({ Labels }) => Labels[LABEL.role] === 'dyno') ?? true) ||
    (await countLeftRunning(dir)) > 0
  );
}

/** @returns null if the Engine does not answer */
async function liveContainers(dir: string): Promise<readonly ContainerInfo[] | null> {
  const engine = await findEngine();
  if (engine === null) return null;
  const own = await ownContainers({ engine, peer: peerHash(await realpath(dir)) }).catch(() => null);
  return own?.filter(({ State }) => isAlive(State)) ?? null;
}
