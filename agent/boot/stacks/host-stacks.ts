import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { View } from '../../../src/ledger/view.ts';
import { hostStack, type StackHost } from '../../../src/stack/host-stack.ts';
import { DEFAULT_STACK, NEWEST_STACK, STACKS } from '../../../src/stacks.ts';
import { lastRuntime } from '../../runtimes/last-runtime.ts';
import { StackKeeper } from '../../stack/stack-keeper.ts';
import type { AgentContext } from '../context.ts';

export type HostStacks = {
  /** Keeps the image for slugs that include no stack. */
  readonly stack: StackKeeper;
  /** Keeps the image that the Docker runtime opens with. Usually the same. */
  readonly base: StackKeeper;
  /** The `base` of an agent that starts with this view. */
  readonly baseIn: (view: View) => StackKeeper;
  /** The keepers whose image this host needs. */
  readonly neededIn: (view: View) => readonly StackKeeper[];
};

export async function openHostStacks(
  parts: AsyncDisposableStack,
  context: AgentContext,
  blobs: Blobs,
): Promise<HostStacks> {
  const { config, dir, holders, log } = context;
  const shared = { arch: process.arch, blobs, holders, log: log.child({ component: 'stack' }) };
  const stack = parts.use(new StackKeeper({ ...shared, image: config.stackImage }));
  if (config.runtime === 'process' || config.stackImage !== DEFAULT_STACK.image)
    return { stack, base: stack, baseIn: () => stack, neededIn: () => [stack] };

  const newest = parts.use(new StackKeeper({ ...shared, image: NEWEST_STACK.image, spec: NEWEST_STACK }));
  // `openRuntime` reports an Engine that does not answer.
  const found = await Promise.all([stack, newest].map((keeper) => keeper.status().catch(() => null)));
  const host: StackHost = {
    arch: process.arch,
    present: STACKS.filter(({ image }) => found.some((each) => each?.image === image && each.present)),
    usesDocker: config.runtime === 'docker' || (await lastRuntime(dir.path)) === 'docker',
  };
  const baseIn = (view: View): StackKeeper => (hostStack(view, host) === NEWEST_STACK ? newest : stack);
  return {
    stack,
    base: baseIn(context.view()),
    baseIn,
    neededIn: (view) => (baseIn(view) === newest ? [stack, newest] : [stack]),
  };
}
