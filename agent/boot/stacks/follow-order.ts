/* This host's part in an order for a stack. `src/deploys/stack/stack-order.ts` explains the whole. */
import type { Readable } from 'node:stream';
import type { Stack, StackOrder } from '../../../src/ledger/cluster/cluster-types.ts';
import {
  builderOf,
  canUseDocker,
  missingStack,
  ordersContainers,
} from '../../../src/deploys/stack/stack-order.ts';
import { needsDefault } from '../../../src/deploys/stack/host-stack.ts';
import { DEFAULT_STACK, stackKey, type StackSpec } from '../../../src/stacks.ts';
import type { BlobId } from '../../../src/ids.ts';
import type { RoomNeed } from '../../../src/lib/limits/no-room.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { mustFit } from '../../lib/files/keep-room.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { isWorking, restartWithContainers } from './follow-stack.ts';
import { publishStack } from '../../peer/share-stack.ts';
import type { AllServices } from '../user-services.ts';
import { UNTIL_STUCK } from '../../lib/chores/chore-types.ts';
import { restartsSoon } from '../../../src/deploys/stack/plan-helpers.ts';
import { attemptOf, isRenewalDue, planRenewals } from '../../../src/deploys/stack/plan-renewal.ts';
import { getsStackFromOffice } from '../../../src/sites/stacks/site-stacks.ts';

const LOOK_MS = 1_000;
const AFTER_ERROR_MS = 60_000;
/** A host that died during its switch must not hold up the others. */
const TURN_MS = 5 * 60_000;

export function followOrder(agent: AllServices): void {
  const { hostDocker, runtime, view, closing, chores } = agent;
  const isUsable = canUseDocker({ docker: hostDocker.fact() });
  const maySwitch = (): boolean => isUsable && runtime.kind === 'process' && view().stackOrder !== null;
  const isMissing = (): boolean => isUsable && missingStack(view(), process.arch) !== undefined;
  const hasWork = (): boolean => hostDocker.builder.fact !== null || isMissing() || maySwitch();
  let isRestarting = false;
  chores.keep({
    name: 'follow the order for a stack',
    watch: () => [hasWork()],
    isDue: () => !isRestarting && hasWork(),
    everyMs: LOOK_MS,
    retry: { firstMs: AFTER_ERROR_MS, maxMs: AFTER_ERROR_MS },
    withinMs: UNTIL_STUCK,
    async run() {
      const [order, stack] = [view().stackOrder, ownStack(agent)];
      if (order !== null && stack !== undefined && !restartsFirst(agent)) await build(agent, order, stack);
      if (closing.aborted) return;
      // A failure stays on record, so that the next host takes over.
      if (!isMissing() || hostDocker.fact().state !== 'failed') await hostDocker.builder.clear();
      hostDocker.publish();
      isRestarting = maySwitch() && (await switchIfReady(agent));
    },
  });
  chores.keep({
    name: 'build the stack once there is room',
    isDue: () =>
      hostDocker.builder.lacked !== undefined &&
      hostDocker.builder.fact?.state === 'failed' &&
      builderOf(view(), agent.localPeer.peers(), process.arch) === undefined,
    everyMs: AFTER_ERROR_MS,
    async run() {
      const { lacked } = hostDocker.builder;
      // The failed build is the problem, and names the need.
      if (
        lacked !== undefined &&
        (await mustFit(lacked).then(
          () => true,
          () => false,
        ))
      )
        await hostDocker.builder.clear();
    },
  });
  if (isUsable) followRenewals(agent);
}

function followRenewals(agent: AllServices): void {
  const { hostDocker, localPeer, view, chores } = agent;
  const isOwnJob = ({ arch, check }: Stack): boolean =>
    check?.state === 'due' || !getsStackFromOffice(view(), agent.siteLinks, arch);
  const due = (): readonly Stack[] =>
    view()
      .stacks.values()
      .some((stack) => isRenewalDue(view(), stack, Date.now()) && isOwnJob(stack))
      ? planRenewals(view(), localPeer.peers(), localPeer.self, Date.now()).filter(isOwnJob)
      : [];
  // After a restart, the next attempt finds out again.
  const lacking = new Map<string, { readonly blob: BlobId; readonly need: RoomNeed }>();
  const awaiting = chores.keepEach({
    name: 'update the stack once there is room',
    due: () =>
      [...lacking].filter(([arch, { blob }]) => {
        const stack = view().stacks.get(arch);
        return (
          view().settings.has('patch-stacks') && stack?.blob === blob && (stack.check?.failures ?? 0) > 0
        );
      }),
    workOf: ([arch]) => `update the stack for ${arch}`,
    retry: { firstMs: AFTER_ERROR_MS, maxMs: AFTER_ERROR_MS },
    async run([arch, { blob, need }]) {
      await mustFit({ ...need, isChore: true });
      await localPeer.command({ type: 'stack.check', arch, blob, event: { tag: 'asked' } }, BY_KITH);
      lacking.delete(arch);
    },
  });
  const onTried = ({ arch, blob }: Stack, need: RoomNeed | undefined): void => {
    if (need === undefined) lacking.delete(arch);
    else lacking.set(arch, { blob, need });
    awaiting.wake();
  };
  chores.keep({
    name: 'renew the stack',
    watch: () => [due().map(attemptOf).join()],
    isDue: () => hostDocker.renewer.fact !== null || due().length > 0,
    everyMs: LOOK_MS,
    withinMs: UNTIL_STUCK,
    run: async () => (await import('./renew-stack.ts')).renewStack(agent, due, onTried),
  });
}

/** The stack that this host should be building. */
function ownStack({ localPeer, view }: AllServices): StackSpec | undefined {
  const isBuilder = builderOf(view(), localPeer.peers(), process.arch)?.peer === localPeer.self;
  return isBuilder ? missingStack(view(), process.arch) : undefined;
}

/** Whether a new host can switch to containers with a stack that was imported while it builds another. */
function hasImport({ runtime, stacks, view }: AllServices): boolean {
  const isRebuild = missingStack(view(), process.arch) === DEFAULT_STACK;
  return (
    runtime.kind === 'process' &&
    !isRebuild &&
    !needsDefault(view()) &&
    stacks.stack.obtainable(view()) !== null
  );
}

/** The switch to containers goes first, because commands wait for it. */
function restartsFirst(agent: AllServices): boolean {
  if (hasImport(agent)) return true;
  const { localPeer, view } = agent;
  const peers = localPeer.peers();
  const builder = builderOf(view(), peers, process.arch);
  return builder?.docker?.state === 'usable' && restartsSoon(view(), peers, builder);
}

async function build(agent: AllServices, { id, base }: StackOrder, stack: StackSpec): Promise<void> {
  const { hostDocker, blobs, view, closing } = agent;
  const over = new AbortController();
  const isWanted = (): boolean => view().stackOrder?.id === id && ownStack(agent) === stack;
  const end = (): void => over.abort();
  agent
    .when(() => !isWanted() || hasImport(agent), { withinMs: Infinity, signal: over.signal })
    .then(end, end);
  const store = async (packed: Readable): Promise<void> => {
    const { id: blob, bytes } = await blobs.write(packed);
    // A 64-bit agent may have a 32-bit Docker.
    const { arch } = await agent.stack.inspect(blobs.path(blob));
    if (arch !== process.arch) throw new Error(`the base image is for ${arch}`);
    // The import needs the container's disk space.
    await hostDocker.builder.removeContainer();
    if (isWanted())
      await publishStack(agent, { name: stack.image, arch: stackKey(arch, stack), blob, bytes }, closing);
  };
  await hostDocker.builder
    .build({ order: id, suite: stack.suite, base }, store, AbortSignal.any([closing, over.signal]))
    .finally(end);
}

/** @returns whether the agent is restarting */
async function switchIfReady(agent: AllServices): Promise<boolean> {
  const { stacks, localPeer, loop, view, closing } = agent;
  const keeper = stacks.baseIn(view());
  if (keeper.wanted(view()) === null || !(await keeper.status()).present || isWorking(agent)) return false;
  if (loop.state.dynos.size === 0) {
    restartWithContainers(agent);
    return true;
  }
  if (!ordersContainers(view())) return false;
  // Hosts take turns, so that each can hand its dynos over.
  loop.dispatch({ tag: 'docker', fact: { state: 'switching', detail: '' } });
  await pause(2 * LOOK_MS, closing);
  const ahead = (): number =>
    localPeer
      .peers()
      .filter(
        ({ peer, facts }) =>
          peer !== localPeer.self &&
          facts?.docker?.state === 'switching' &&
          (peer < localPeer.self || facts.draining),
      ).length;
  await agent.when(() => ahead() === 0, { withinMs: TURN_MS * Math.max(1, ahead()), signal: closing });
  const isWanted = ordersContainers(view());
  if (isWanted) agent.startOver('leave');
  else agent.hostDocker.publish();
  return isWanted;
}
