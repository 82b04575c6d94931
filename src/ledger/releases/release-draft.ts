import type { OpId } from '../../ids.ts';
import type { AppState } from '../apps/app-state.ts';
import type { CommandContext } from '../command.ts';
import type { OpBodyOf, OpDraft } from '../op.ts';
import { headsOf } from '../register.ts';
import { toCanary } from '../traffic/fold-traffic.ts';

/** Drafts a release with all heads as parents, so any release after a partition joins both sides. */
export function releaseDraft(
  state: AppState,
  { user, request }: CommandContext,
  what: Omit<OpBodyOf<'release'>, 'kind' | 'app' | 'user' | 'request'>,
): OpDraft {
  return {
    // A peer that saw this release before the canary order would run it on all its dynos.
    parents: [...headOps(state), ...(toCanary(state) === null ? [] : headsOf(state.canary))],
    body: {
      kind: 'release',
      app: state.id,
      ...what,
      isWatched: true,
      user,
      request: what.cause === 'merge' ? null : request,
    },
  };
}

/**
 * The ops of the head releases and of their results, so that a peer that applies the new release knows whether its
 * parents succeeded.
 */
export function headOps({ releases }: AppState): readonly OpId[] {
  const heads = [...releases.heads].sort().flatMap((id) => releases.releases.get(id) ?? []);
  return heads.flatMap(({ op, settled }) => (settled === null ? [op] : [op, settled.id]));
}
