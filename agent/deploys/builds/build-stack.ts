import { stat } from 'node:fs/promises';
import { PlatformError } from '../../../src/errors.ts';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import { isBlobId } from '../../lib/peer-service/shapes.ts';
import { NoRoom } from '../../../src/lib/limits/no-room.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import {
  CONTAINER_STACK,
  DEFAULT_STACK,
  findStack,
  NEWEST_STACK,
  stackKey,
  type StackSpec,
} from '../../../src/stacks.ts';
import { StackEngine } from '../../lib/docker/stack-engine.ts';
import { containerSandbox, type Sandbox } from './sandbox/sandbox.ts';
import { defaultStack, hasImage, lastStack, nextStack } from '../../../src/deploys/stack/default-stack.ts';
import { standInFor } from '../../../src/deploys/stack/related-images.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { stackObstacle } from '../lib/stack-obstacle.ts';

export type BuildStack = {
  readonly name: string;
  readonly sandbox: Sandbox;
  /** The stack image to ship with the slug, or null if dynos use their peer's default stack. */
  readonly root: { readonly id: BlobId; readonly bytes: number } | null;
};

export type BuildStackParts = {
  readonly sandbox: Sandbox;
  /** The default stack's image, if not the sandbox's. A host with only the newest stack lacks it. */
  readonly slugImage?: string | undefined;
  readonly localPeer: Pick<LocalPeer, 'view' | 'peers' | 'command'>;
  readonly blobs: Pick<Blobs, 'fetch' | 'has' | 'path'>;
  readonly arch: string;
  /** Other peers that may hold a blob. */
  readonly others: () => readonly PeerId[];
};

/**
 * Returns the app's stack, importing it into this peer's Engine if necessary.
 * @param fixed the name of a stack to use instead
 * @throws PlatformError `build_failed` if the stack is unavailable
 */
export async function stackOf(
  parts: BuildStackParts,
  app: App,
  print: (line: string) => void,
  signal: AbortSignal,
  fixed?: string,
): Promise<BuildStack> {
  const { sandbox, localPeer, blobs, arch, others } = parts;
  const chosen =
    fixed === undefined ? await settleStack(parts, app, print) : (findStack(fixed) ?? DEFAULT_STACK);
  const { name, image } = chosen;
  if (chosen === DEFAULT_STACK) return { name, sandbox: await defaultSandbox(parts), root: null };
  const back = `kith stack:set ${DEFAULT_STACK.name} -a APP`;
  if (sandbox.kind !== 'docker') {
    throw new PlatformError('build_failed', `the stack ${name} needs Docker, which this peer does not use`, {
      hint: `Push to a peer whose runtime is docker (see \`kith peers\`), or run: ${back}`,
    });
  }
  const known = localPeer.view().stacks.get(stackKey(arch, chosen));
  if (known === undefined) {
    throw new PlatformError('build_failed', `the cluster has no image of the stack ${name} for ${arch}`, {
      hint: `Build it with kith stack:build ${name}, or run: ${back}`,
    });
  }
  let { blob, bytes } = known;
  const engine = new StackEngine(sandbox.engine.docker);
  const [installed, standIn] = [(await engine.image(image))?.blob, standInFor(known, Date.now())];
  if (standIn !== undefined && installed === standIn && blobs.has(standIn))
    [blob, bytes] = [standIn, (await stat(blobs.path(standIn))).size];
  if (installed !== blob) {
    print(`-----> Fetching the stack ${name} (first use on this peer)`);
    const former = isBlobId(installed) && blobs.has(installed) ? installed : null;
    try {
      await blobs.fetch(blob, others(), signal, 'none', former !== null);
      await engine.import(image, blob, blobs.path(blob), signal, { isChore: former !== null });
    } catch (error) {
      if (former === null || !(error instanceof NoRoom)) throw error;
      print(` !     Building on the former stack. ${error.message}`);
      [blob, bytes] = [former, (await stat(blobs.path(former))).size];
    }
  }
  return { name, sandbox: containerSandbox({ ...sandbox.engine, image }), root: { id: blob, bytes } };
}

async function defaultSandbox({ sandbox, slugImage }: BuildStackParts): Promise<Sandbox> {
  if (sandbox.kind !== 'docker') return sandbox;
  const image = slugImage ?? sandbox.engine.image;
  if ((await new StackEngine(sandbox.engine.docker).image(image)) !== null)
    return containerSandbox({ ...sandbox.engine, image });
  throw new PlatformError('build_failed', "this host's Docker lacks the stack image", {
    hint: 'See why with `kith stack --wait`, then try again',
  });
}

/** Chooses the stack, and records a choice that later builds must keep. */
async function settleStack(
  parts: BuildStackParts,
  app: App,
  print: (line: string) => void,
): Promise<StackSpec> {
  const { localPeer, arch } = parts;
  const view = localPeer.view();
  const hasNewest = hasImage(view, arch, NEWEST_STACK);
  const isNewestOnly = await offersOnlyNewest(parts);
  const preferred = hasNewest ? defaultStack(view, localPeer.peers()) : DEFAULT_STACK;
  const chosen = nextStack({ stack: app.stack, last: lastStack(app) }, { preferred, isNewestOnly });
  const missing = `the cluster has no image of the stack ${DEFAULT_STACK.name} for ${arch}`;
  if (chosen === DEFAULT_STACK && isNewestOnly) {
    throw new PlatformError('build_failed', missing, {
      hint: `Build it with kith stack:build ${DEFAULT_STACK.name}, or run: kith stack:set ${NEWEST_STACK.name} -a APP`,
    });
  }
  if (chosen === DEFAULT_STACK || app.stack === chosen.name || !hasNewest) return chosen;
  const obstacle = stackObstacle(localPeer, app.name, chosen);
  if (obstacle !== null) throw obstacle;
  print(
    `-----> Using the stack ${chosen.name}${app.stack === DEFAULT_STACK.name ? `, because ${missing}` : ''}`,
  );
  if (app.stack !== CONTAINER_STACK)
    await localPeer.command({ type: 'app.update', app: app.id, stack: chosen.name }, BY_KITH);
  return chosen;
}

async function offersOnlyNewest({ sandbox, slugImage, localPeer, arch }: BuildStackParts): Promise<boolean> {
  if (sandbox.kind !== 'docker' || (slugImage ?? sandbox.engine.image) !== DEFAULT_STACK.image) return false;
  if (hasImage(localPeer.view(), arch, DEFAULT_STACK)) return false;
  const engine = new StackEngine(sandbox.engine.docker);
  return (
    (await engine.image(DEFAULT_STACK.image)) === null && (await engine.image(NEWEST_STACK.image)) !== null
  );
}
