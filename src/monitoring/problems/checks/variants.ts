import { liveApps } from '../../../api/app.ts';
import { peerRef } from '../../../api/peer-names.ts';
import { missingVariants, type MissingVariant } from '../../../deploys/variants/plan-variants.ts';
import type { PeerStatus } from '../../../interfaces/local-peer.ts';
import type { View } from '../../../ledger/view.ts';
import { assertNever } from '../../../step.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';

export function variantProblems(view: View, statuses: readonly PeerStatus[]): readonly Problem[] {
  return missingVariants(view, statuses, liveApps(view)).map((missing) => {
    const { app, release, arch } = missing;
    return problem('release_lacks_architecture', {
      app: app.name,
      release: release.label,
      arch,
      ...causeOf(view, missing),
    });
  });
}

function causeOf(
  view: View,
  { app, slug, arch, state }: MissingVariant,
): { readonly why: string; readonly hint: string; readonly hasFailed: boolean } {
  const isPull = slug.origin !== undefined;
  const see = `See \`kith logs -a ${app.name}\``;
  switch (state.tag) {
    case 'due':
    case 'running': {
      if (state.tag === 'due' && state.why !== null)
        return {
          why: state.why,
          hint: `${see}. Kith tries again later, and at once after a new release`,
          hasFailed: true,
        };
      const doing = isPull ? 'pulling' : 'building';
      const why = `"${peerRef(view, state.peer).name}" has not finished ${doing} it`;
      return { why, hint: 'Wait for that before you turn off a host', hasFailed: false };
    }
    case 'waiting':
      return { why: state.why, hint: state.hint, hasFailed: false };
    case 'failed':
      return {
        why: state.why,
        hint: `Kith has stopped trying. ${see}, remove the cause and deploy again`,
        hasFailed: true,
      };
    case 'impossible': {
      const what = isPull ? 'an image that is also published' : 'again, from source code that also builds';
      return {
        why: state.why,
        hint: `To use those hosts, deploy ${what} for ${arch}. To do without them, run \`kith features:enable one-architecture -a ${app.name}\``,
        hasFailed: false,
      };
    }
    default:
      return assertNever(state);
  }
}
