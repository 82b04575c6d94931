import { PlatformError } from '../../../src/errors.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { isOwnStack, type StackSpec } from '../../../src/stacks.ts';

/**
 * Returns the reason why the cluster cannot build apps on a stack yet, or null if it can.
 * @param buildsWait whether builds wait for the ordered stack, which then need not exist yet
 */
export function stackObstacle(
  localPeer: Pick<LocalPeer, 'view'>,
  app: string,
  { name, image }: StackSpec,
  buildsWait: boolean = false,
): PlatformError | null {
  if (!isOwnStack(name)) return null;
  const cannot = `Cannot build "${app}" on the stack "${name}"`;
  const view = localPeer.view();
  // Builds wait only for the first of several stacks.
  if (buildsWait && view.stackOrder?.stacks.length === 1 && view.stackOrder.stacks[0] === name) return null;
  if (view.stacks.values().some((known) => known.name === image)) return null;
  return new PlatformError('conflict', `${cannot}: the cluster has no image for that stack`, {
    hint:
      view.stackOrder?.stacks.includes(name) === true
        ? 'It is ordered. Try again after `kith stack --wait`'
        : `Build one with kith stack:build ${name}, or import one: kith stack:import FILE`,
  });
}
