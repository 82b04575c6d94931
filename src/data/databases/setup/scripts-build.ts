import type { PeerFacts } from '../../../facts.ts';
import type { SlugRef } from '../../../ledger/releases/release-types.ts';
import type { View } from '../../../ledger/view.ts';
import { defaultStack, hasImage, hasOnlyNewest } from '../../../deploys/stack/default-stack.ts';
import { DEFAULT_STACK, findStack, isOwnStack, NEWEST_STACK, runsStack } from '../../../stacks.ts';

export type ScriptsBuild = Pick<SlugRef, 'arch' | 'stack'>;
type Host = Pick<PeerFacts, 'arch' | 'runtime' | 'stacks' | 'format'>;

/** What a new server's scripts would need, if this host built them. */
export function firstBuild(
  view: View,
  hosts: readonly { readonly facts: Host | null }[],
  builder: Host,
): ScriptsBuild {
  const isNewestOnly = builder.runtime === 'docker' && hasOnlyNewest(view, builder.arch);
  const { name } = isNewestOnly ? NEWEST_STACK : defaultStack(view, hosts);
  return { stack: name, arch: isOwnStack(name) ? builder.arch : 'any' };
}

/** Why a host could neither run this build of the scripts nor make its own. */
export function scriptsObstacle(
  view: Pick<View, 'stacks'>,
  { arch, stack }: ScriptsBuild,
  host: Host,
): string | null {
  if (!runsStack(host, stack)) return `cannot run the stack ${stack}`;
  if (arch === 'any' || arch === host.arch) return null;
  if (isOwnStack(stack) && !hasImage(view, host.arch, findStack(stack) ?? DEFAULT_STACK))
    return `has no ${host.arch} image of the stack ${stack}`;
  return null;
}
