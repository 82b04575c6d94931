import type { View } from '../../ledger/view.ts';
import { DEFAULT_STACK, NEWEST_STACK, type StackSpec } from '../../stacks.ts';
import { hasImage, hasOnlyNewest, lastStack } from './default-stack.ts';

export type StackHost = {
  readonly arch: string;
  /** The stacks whose images the Engine has. */
  readonly present: readonly StackSpec[];
  /** The settings require Docker, or the last agent used it. */
  readonly usesDocker: boolean;
};

/**
 * The stack that a host's Docker runtime opens with, and runs its helpers on. The newest one serves where the cluster
 * has no other. It never takes a host off processes while apps depend on that host's languages and database versions.
 */
export function hostStack(view: View, { arch, present, usesDocker }: StackHost): StackSpec {
  if (present.includes(DEFAULT_STACK)) return DEFAULT_STACK;
  if (usesDocker && present.includes(NEWEST_STACK))
    return hasImage(view, arch, DEFAULT_STACK) && needsDefault(view) ? DEFAULT_STACK : NEWEST_STACK;
  if (!hasOnlyNewest(view, arch)) return DEFAULT_STACK;
  return usesDocker || !needsDefault(view) ? NEWEST_STACK : DEFAULT_STACK;
}

export function needsDefault({ apps }: View): boolean {
  for (const app of apps.values()) if (!app.destroyed && lastStack(app) === DEFAULT_STACK.name) return true;
  return false;
}
