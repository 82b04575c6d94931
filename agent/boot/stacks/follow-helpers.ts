/* This host's steps into containers before it has a stack. `src/deploys/stack/plan-helpers.ts` explains the whole. */
import { planHelpers, type HelperPlan } from '../../../src/deploys/stack/plan-helpers.ts';
import { DEFAULT_BASE } from '../../../src/deploys/stack/stack-order.ts';
import { NEWEST_STACK } from '../../../src/stacks.ts';
import { UNTIL_STUCK } from '../../lib/chores/chore-types.ts';
import { isWorking, restartWithContainers } from './follow-stack.ts';
import { noteRuntime } from '../../dynos/runtimes/last-runtime.ts';
import type { AllServices } from '../user-services.ts';

const LOOK_MS = 2_000;
/** Pruning Docker can remove the image, and a rebuilt stack outdates it. */
const AGAIN_MS = 60_000;
/** Allows for 60 MB at 1 Mbit/s. */
const MAKE_MS = 10 * 60_000;

export function followHelpers(agent: AllServices): void {
  const { stacks, hostDocker, view, chores } = agent;
  let isRestarting = false;
  chores.keep({
    name: 'keep the image for helper containers',
    watch: () => [
      planOf(agent),
      view().stackOrder?.id,
      stacks.opensWithHelpers && stacks.baseIn(view()).step === null,
    ],
    isDue: () => !isRestarting && (stacks.opensWithHelpers || planOf(agent) !== 'none'),
    everyMs: () =>
      planOf(agent) === 'none' || hostDocker.fact().helpersFailedFor !== undefined ? AGAIN_MS : LOOK_MS,
    withinMs: UNTIL_STUCK,
    async run(signal) {
      isRestarting = await (stacks.opensWithHelpers ? keep(agent, signal) : enter(agent, signal));
    },
  });
}

function planOf({ localPeer, view, runtime, loop, hostDocker }: AllServices): HelperPlan {
  // Asked after each event, so most hosts must not list their peers.
  const mayEnter = view().stackOrder !== null && runtime.groups === undefined && loop.state.dynos.size === 0;
  if (!mayEnter && hostDocker.fact().lacksStack !== true) return 'none';
  const peers = localPeer.peers();
  const own = peers.find(({ peer }) => peer === localPeer.self)?.facts;
  return own == null ? 'none' : planHelpers(view(), peers, own);
}

/** @returns whether the agent is restarting */
async function enter(agent: AllServices, signal: AbortSignal): Promise<boolean> {
  const order = agent.view().stackOrder?.id ?? '';
  try {
    await ensureImage(agent, signal);
  } catch (err) {
    signal.throwIfAborted();
    // The build of the stack meets the same obstacle, and reports it.
    agent.log.info({ err }, 'cannot make the image for helper containers');
    agent.hostDocker.noteHelpers({ helpersFailedFor: order });
    return false;
  }
  agent.hostDocker.noteHelpers({});
  if (planOf(agent) !== 'enter' || isWorking(agent)) return false;
  restartWithContainers(agent);
  return true;
}

/** @returns whether the agent is restarting */
async function keep(agent: AllServices, signal: AbortSignal): Promise<boolean> {
  const { stacks, hostDocker, runtime, loop, dir, view, log } = agent;
  const { engine, present, image } = await stacks.baseIn(view()).status();
  // An absent Engine has its own alarm.
  if (!engine) return false;
  if (present) {
    await stacks.helpers.replaceWith(image);
    hostDocker.noteHelpers({});
    return false;
  }
  hostDocker.publish();
  if (planOf(agent) === 'stay') await ensureImage(agent, signal);
  if (planOf(agent) !== 'leave' || isWorking(agent)) return false;
  log.warn('no stack will come; restarting without containers');
  loop.dispatch({ tag: 'runtime', on: false, reason: 'it is leaving containers' });
  try {
    await runtime.shutdown();
    await noteRuntime(dir.path, 'process');
    await stacks.helpers.remove();
  } finally {
    agent.startOver('stay');
  }
  return true;
}

function ensureImage({ stacks, view }: AllServices, signal: AbortSignal): Promise<void> {
  const { id = '', base = DEFAULT_BASE } = view().stackOrder ?? {};
  const job = { order: id, suite: NEWEST_STACK.suite, base };
  return stacks.helpers.ensure(job, AbortSignal.any([signal, AbortSignal.timeout(MAKE_MS)]));
}
