import { realpath } from 'node:fs/promises';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { View } from '../../../src/ledger/view.ts';
import { hostStack } from '../../../src/deploys/stack/host-stack.ts';
import { DEFAULT_STACK, NEWEST_STACK, STACKS } from '../../../src/stacks.ts';
import { lastRuntime } from '../../dynos/runtimes/last-runtime.ts';
import { StackKeeper } from '../../deploys/stack/stack-keeper.ts';
import type { AgentContext } from '../context.ts';
import { planOpening } from '../../../src/deploys/stack/plan-helpers.ts';
import { awaitEngine } from '../../dynos/runtimes/choose.ts';
import { peerHash } from '../../dynos/runtimes/docker/labels.ts';
import { HelperImage } from '../../deploys/stack/helper-image.ts';

export type HostStacks = {
  /** Keeps the image for slugs that include no stack. */
  readonly stack: StackKeeper;
  /** Keeps the stack that the Docker runtime needs. Usually the same. */
  readonly base: StackKeeper;
  /** The `base` of an agent that starts with this view. */
  readonly baseIn: (view: View) => StackKeeper;
  readonly all: readonly StackKeeper[];
  /** The keepers whose image this host needs. */
  readonly neededIn: (view: View) => readonly StackKeeper[];
  readonly helpers: HelperImage;
  /** The helper image stands in for `base`, which the Engine lacked at the start. */
  readonly opensWithHelpers: boolean;
  /** The image that the Docker runtime opens with. */
  readonly image: string;
};

export async function openHostStacks(
  parts: AsyncDisposableStack,
  context: AgentContext,
  blobs: Blobs,
): Promise<HostStacks> {
  const { config, dir, holders, log } = context;
  const shared = { arch: process.arch, blobs, holders, log: log.child({ component: 'stack' }) };
  const stack = parts.use(new StackKeeper({ ...shared, image: config.stackImage }));
  // Which image to open with depends on what the Engine has.
  if (config.runtime === 'auto' && (await lastRuntime(dir.path)) === 'docker') await awaitEngine(log);
  const helpers = new HelperImage(peerHash(await realpath(dir.path)));
  if (config.runtime === 'process' || config.stackImage !== DEFAULT_STACK.image)
    return {
      stack,
      base: stack,
      baseIn: () => stack,
      all: [stack],
      neededIn: () => [stack],
      helpers,
      opensWithHelpers: false,
      image: stack.image,
    };

  const newest = parts.use(new StackKeeper({ ...shared, image: NEWEST_STACK.image, spec: NEWEST_STACK }));
  const usedDocker = config.runtime === 'docker' || (await lastRuntime(dir.path)) === 'docker';
  // `openRuntime` reports an Engine that does not answer.
  const found = await Promise.all([stack, newest].map((keeper) => keeper.status().catch(() => null)));
  const hasHelpers = await helpers.isPresent().catch(() => false);
  const { host, opensWithHelpers } = planOpening(context.view(), hasHelpers, {
    arch: process.arch,
    present: STACKS.filter(({ image }) => found.some((each) => each?.image === image && each.present)),
    usesDocker: usedDocker,
  });
  // The name would keep an outdated stack on the disk.
  if (hasHelpers && !opensWithHelpers)
    await helpers.remove().catch((err: unknown) => log.info({ err }, 'cannot remove the helper image'));
  const baseIn = (view: View): StackKeeper => (hostStack(view, host) === NEWEST_STACK ? newest : stack);
  const base = baseIn(context.view());
  return {
    stack,
    base,
    helpers,
    opensWithHelpers,
    image: opensWithHelpers ? helpers.name : base.image,
    baseIn,
    all: [stack, newest],
    neededIn: (view) => (baseIn(view) === newest ? [stack, newest] : [stack]),
  };
}
