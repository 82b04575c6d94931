import type { PeerFacts } from '../../facts.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { View } from '../../ledger/view.ts';
import {
  DEFAULT_STACK,
  findStack,
  isOwnStack,
  NEWEST_STACK,
  runsStack,
  stackKey,
  type StackSpec,
} from '../../stacks.ts';

type Cluster = Pick<View, 'stacks'>;
type Host = { readonly facts: Pick<PeerFacts, 'arch' | 'stacks'> | null };

export function hasImage({ stacks }: Pick<View, 'stacks'>, arch: string, stack: StackSpec): boolean {
  return stacks.has(stackKey(arch, stack));
}

export function hasOnlyNewest(view: Pick<View, 'stacks'>, arch: string): boolean {
  return hasImage(view, arch, NEWEST_STACK) && !hasImage(view, arch, DEFAULT_STACK);
}

/** Whether every host can build and run a stack. Any host may receive a push, or take over a dyno. */
export function runsEverywhere(view: Cluster, peers: readonly Host[], stack: StackSpec): boolean {
  if (!isOwnStack(stack.name)) return true;
  const hosts = peers.flatMap(({ facts }) => facts ?? []);
  return (
    hosts.length > 0 && hosts.every((host) => runsStack(host, stack.name) && hasImage(view, host.arch, stack))
  );
}

/** The stack of a new app that names none. */
export function defaultStack(view: Cluster, peers: readonly Host[]): StackSpec {
  if (!runsEverywhere(view, peers, NEWEST_STACK)) return DEFAULT_STACK;
  const archs = new Set(peers.flatMap(({ facts }) => facts?.arch ?? []));
  // A slug that includes its stack cannot fail over to another architecture.
  return archs.size === 1 || archs.values().some((arch) => hasOnlyNewest(view, arch))
    ? NEWEST_STACK
    : DEFAULT_STACK;
}

/** The stack of the app's latest slug, or null before its first deploy. */
export function lastStack({ recent }: Pick<App, 'recent'>): string | null {
  return recent.slugs[0]?.slug.stack ?? null;
}

/**
 * The stack of an app's next build. An app that was deployed on one stack never moves unasked.
 * @param offer.preferred the cluster's `defaultStack`
 * @param offer.isNewestOnly whether the building host can get no other image
 */
export function nextStack(
  app: { readonly stack: string | null; readonly last: string | null },
  offer: { readonly preferred: StackSpec; readonly isNewestOnly: boolean },
): StackSpec {
  if (offer.isNewestOnly && app.last !== DEFAULT_STACK.name) return NEWEST_STACK;
  if (app.stack === null && app.last === null) return offer.preferred;
  return findStack(app.stack) ?? DEFAULT_STACK;
}
