import { existsSync } from 'node:fs';
import { realpath, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { dequal } from 'dequal';
import { PlatformError } from '../../../src/errors.ts';
import type { DockerFact } from '../../../src/facts.ts';
import { DEFAULT_STACK } from '../../../src/stacks.ts';
import { plainLine } from '../../../src/lib/text/plain-text.ts';
import { connectEngine, reasonOf } from '../../lib/docker/engine.ts';
import { imageFolderOf, storeFactsOf } from '../../lib/docker/image-folder.ts';
import type { BlobId } from '../../../src/ids.ts';
import { lxcObstacle } from '../../dynos/lib/lxc-obstacle.ts';
import { peerHash } from '../../dynos/runtimes/docker/labels.ts';
import { BuildContainer } from '../../deploys/stack/build-container.ts';
import { StackBuilder } from '../../deploys/stack/stack-builder.ts';
import type { AgentContext } from '../context.ts';
import type { HostStacks } from './host-stacks.ts';

type HelperState = Pick<DockerFact, 'lacksStack' | 'helpersFailedFor'>;

export type HostDocker = {
  readonly builder: StackBuilder;
  readonly renewer: StackBuilder;
  readonly fact: () => DockerFact;
  /** Tells the other peers if the fact has changed. */
  readonly publish: () => void;
  readonly noteHelpers: (state: HelperState) => void;
  /** Records whether a stack waits for room, and which one Docker has meanwhile. */
  readonly noteRoom: (image: BlobId, isLacking: boolean, former?: BlobId) => void;
};

const DETAIL_CHARS_MAX = 400;

/** @param failure why the Docker runtime did not open, or null if it did or was not tried */
export async function openHostDocker(
  context: AgentContext,
  runtime: string,
  failure: unknown,
  stacks: HostStacks,
): Promise<HostDocker> {
  const { dir, loop, log } = context;
  const atStart = await examine(context, runtime, failure);
  let helpers: HelperState = runtime === 'docker' && stacks.opensWithHelpers ? { lacksStack: true } : {};
  const hasOwnDisk = runtime === 'docker' && (await isOnOtherDisk(dir.path).catch(() => false));
  let awaitsRoom: NonNullable<DockerFact['awaitsRoom']> = [];
  const fact = (): DockerFact => {
    if (atStart.state !== 'usable') return atStart;
    const step =
      runtime === 'process' || helpers.lacksStack === true ? stacks.baseIn(context.view()).step : null;
    return {
      ...(builder.fact ?? atStart),
      ...(step !== null && { installing: step }),
      ...(renewer.fact?.state === 'building' && { renewing: renewer.fact.detail }),
      ...helpers,
      ...(awaitsRoom.length > 0 && { awaitsRoom }),
      ...(hasOwnDisk && { hasOwnDisk }),
    };
  };
  const publish = (): void => {
    if (!dequal(fact(), loop.state.identity.docker)) loop.dispatch({ tag: 'docker', fact: fact() });
  };
  const builder: StackBuilder = new StackBuilder({
    path: join(dir.path, 'stack-build.json'),
    container: async () => new BuildContainer(await connectEngine(), peerHash(await realpath(dir.path))),
    onChange: publish,
    log: log.child({ component: 'stack' }),
  });
  const renewer: StackBuilder = new StackBuilder({
    path: join(dir.path, 'stack-renewal.json'),
    container: async () =>
      new BuildContainer(await connectEngine(), `${peerHash(await realpath(dir.path))}-renewal`),
    onChange: publish,
    log: log.child({ component: 'stack' }),
    // The ledger counts the attempts of all hosts.
    attemptsMax: 1,
  });
  const noteHelpers: HostDocker['noteHelpers'] = (state) => {
    helpers = state;
    publish();
  };
  const noteRoom: HostDocker['noteRoom'] = (image, isLacking, given) => {
    if (!isLacking && awaitsRoom.length === 0) return;
    const former = given ?? awaitsRoom.find((each) => each.image === image)?.former;
    const current = new Set(
      context
        .view()
        .stacks.values()
        .map(({ blob }) => blob),
    );
    awaitsRoom = awaitsRoom
      .filter((each) => each.image !== image)
      .concat(isLacking ? { image, ...(former !== undefined && { former }) } : [])
      .filter((each) => current.has(each.image))
      .sort((a, b) => (a.image < b.image ? -1 : 1));
    publish();
  };
  return { builder, renewer, fact, publish, noteHelpers, noteRoom };
}

async function isOnOtherDisk(dir: string): Promise<boolean> {
  const images = await imageFolderOf(await storeFactsOf(await connectEngine()));
  // The subvolumes of one btrfs have different device numbers.
  return (await statfs(images)).blocks !== (await statfs(dir)).blocks;
}

async function examine(
  { config, dir }: AgentContext,
  runtime: string,
  failure: unknown,
): Promise<DockerFact> {
  if (config.runtime === 'process') return { state: 'off', detail: '' };
  // The runtime would find this only once it has a stack, which takes minutes to build.
  const obstacle = await lxcObstacle();
  if (runtime === 'docker' && obstacle === null) return { state: 'usable', detail: '' };
  try {
    await connectEngine();
  } catch (error) {
    // Only the Docker runtime creates this folder. A restart must not end the alarm for an Engine that is down.
    if (!existsSync(join(dir.path, 'docker')))
      return { state: 'absent', detail: plainLine(reasonOf(error), DETAIL_CHARS_MAX) };
    const detail = `${reasonOf(error)}. It used Docker before. To stay with processes, set KITH_RUNTIME=process`;
    return { state: 'broken', detail: plainLine(detail, DETAIL_CHARS_MAX) };
  }
  if (obstacle !== null) return { state: 'broken', detail: obstacle };
  if (failure === null) return { state: 'usable', detail: 'its dynos were started as processes' };
  const lacksImage = failure instanceof PlatformError && failure.code === 'not_found';
  return lacksImage && config.stackImage === DEFAULT_STACK.image
    ? { state: 'usable', detail: 'the agent started without a stack image' }
    : { state: 'broken', detail: plainLine(reasonOf(failure), DETAIL_CHARS_MAX) };
}
