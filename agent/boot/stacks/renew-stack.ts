/* This host's part in a renewal. `src/deploys/stack/plan-renewal.ts` explains the whole. */
import { attemptOf, failedCheck } from '../../../src/deploys/stack/plan-renewal.ts';
import type { CheckOutcome, Stack } from '../../../src/ledger/cluster/cluster-types.ts';
import type { RoomNeed } from '../../../src/lib/limits/no-room.ts';
import { ensureStack } from '../../deploys/stack/ensure-stack.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { connectEngine } from '../../lib/docker/engine.ts';
import { StackEngine } from '../../lib/docker/stack-engine.ts';
import { spreadStack } from '../../peer/share-stack.ts';
import type { AllServices } from '../user-services.ts';

/** Makes one attempt, if any is due, and removes its container. */
export async function renewStack(
  agent: AllServices,
  due: () => readonly Stack[],
  onTried: (stack: Stack, lacked: RoomNeed | undefined) => void,
): Promise<void> {
  const { renewer } = agent.hostDocker;
  const stack = due().find((each) => attemptOf(each) === renewer.fact?.order) ?? due()[0];
  if (stack !== undefined) {
    const over = new AbortController();
    const end = (): void => over.abort();
    const isUnwanted = (): boolean => !due().map(attemptOf).includes(attemptOf(stack));
    agent.when(isUnwanted, { withinMs: Infinity, signal: over.signal }).then(end, end);
    await attempt(agent, stack, AbortSignal.any([agent.closing, over.signal])).finally(end);
    onTried(stack, renewer.lacked);
  }
  if (!agent.closing.aborted) await renewer.clear();
}

async function attempt(agent: AllServices, stack: Stack, wanted: AbortSignal): Promise<void> {
  const { hostDocker, localPeer, blobs, tasks, closing } = agent;
  const record = async (outcome: CheckOutcome): Promise<void> => {
    if (wanted.aborted) return;
    const event = { ...outcome, peer: localPeer.self, at: Date.now() };
    await localPeer.command({ type: 'stack.check', arch: stack.arch, blob: stack.blob, event }, BY_KITH);
  };
  await hostDocker.renewer.attempt(
    attemptOf(stack),
    async (container, report, signal) => {
      report('preparing the current image');
      await install(agent, stack, signal);
      // An image can outlive its blob, and only the blob tells its size.
      await blobs.fetch(stack.blob, agent.holders(stack.blob), signal, 'none', true);
      const { changes, held } = await container.renew(
        attemptOf(stack),
        stack,
        blobs.path(stack.blob),
        report,
        signal,
      );
      if (changes.count === 0) return await record({ tag: 'current', held });
      const { id: blob, bytes } = await blobs.write(await container.pack(report, signal));
      await agent.stack.inspect(blobs.path(blob));
      await record({ tag: 'changed', changes, held, blob, bytes });
      tasks.run('replicate stack', () => spreadStack(agent, blob, closing));
    },
    wanted,
  );
  const { fact } = hostDocker.renewer;
  if (fact?.state === 'failed')
    await record(failedCheck(localPeer.peers(), stack, localPeer.self, fact.detail));
}

async function install(
  { stacks, view, blobs, holders }: AllServices,
  { name, blob }: Stack,
  signal: AbortSignal,
): Promise<void> {
  // A keeper may be importing the image already.
  await stacks
    .neededIn(view())
    .find((keeper) => keeper.wanted(view())?.blob === blob)
    ?.install(blob);
  const engine = new StackEngine(await connectEngine());
  const found = await ensureStack(
    engine,
    name,
    { from: 'cluster', blob, blobs, holders, isChore: true },
    signal,
  );
  if (found !== 'ready') throw new Error(found);
}
