import { PlatformError } from '../../src/errors.ts';
import type { BlobId, PeerId } from '../../src/ids.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import type { Blobs } from '../../src/interfaces/blobs.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import { DEFAULT_STACK, stackKey, STACKS } from '../../src/stacks.ts';
import { StackEngine } from '../lib/docker/stack-engine.ts';
import { containerSandbox, type Sandbox } from './sandbox.ts';

export type BuildStack = {
  readonly name: string;
  readonly sandbox: Sandbox;
  /** The stack image to ship with the slug, or null if dynos use their peer's default stack. */
  readonly root: { readonly id: BlobId; readonly bytes: number } | null;
};

export type BuildStackParts = {
  /** The sandbox for the default stack. */
  readonly sandbox: Sandbox;
  readonly localPeer: Pick<LocalPeer, 'view'>;
  readonly blobs: Pick<Blobs, 'fetch' | 'path'>;
  readonly arch: string;
  /** Other peers that may hold a blob. */
  readonly others: () => readonly PeerId[];
};

/**
 * Returns the app's stack, importing it into this peer's Engine if necessary.
 * @throws PlatformError `build_failed` if the stack is unavailable
 */
export async function stackOf(
  { sandbox, localPeer, blobs, arch, others }: BuildStackParts,
  { stack }: Pick<App, 'stack'>,
  print: (line: string) => void,
  signal: AbortSignal,
): Promise<BuildStack> {
  const chosen = STACKS.find(({ name }) => name === stack) ?? DEFAULT_STACK;
  const { name, suite, image } = chosen;
  if (chosen === DEFAULT_STACK) return { name, sandbox, root: null };
  const back = `kith stack:set ${DEFAULT_STACK.name} -a APP`;
  if (sandbox.kind !== 'docker') {
    throw new PlatformError('build_failed', `the stack ${name} needs Docker, which this peer does not use`, {
      hint: `Push to a peer whose runtime is docker (see \`kith peers\`), or use the default stack: ${back}`,
    });
  }
  const known = localPeer.view().stacks.get(stackKey(arch, chosen));
  if (known === undefined) {
    throw new PlatformError('build_failed', `the cluster has no image of the stack ${name} for ${arch}`, {
      hint: `Build it with scripts/stack --suite ${suite} and import it with kith stack:import FILE, or use the default stack: ${back}`,
    });
  }
  const { blob, bytes } = known;
  const engine = new StackEngine(sandbox.engine.docker);
  if ((await engine.image(image))?.blob !== blob) {
    print(`-----> Fetching the stack ${name} (first use on this peer)`);
    await blobs.fetch(blob, others(), signal);
    await engine.import(image, blob, blobs.path(blob), signal);
  }
  return { name, sandbox: containerSandbox({ ...sandbox.engine, image }), root: { id: blob, bytes } };
}
