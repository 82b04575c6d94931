/*
 * The lowest format that a new member must have. It follows from the ledger, so all peers agree on it, it covers
 * features that were turned on under older agents, and it falls when a feature is removed.
 */
import { PlatformError } from '../../errors.ts';
import type { JoinRequest } from '../../interfaces/mesh.ts';
import * as formats from '../../ledger/format.ts';
import type { View } from '../../ledger/view.ts';
import { VERSIONED_FEATURES } from './versioned-features.ts';

export type NeededFormat = { readonly format: number; readonly feature: string };

/** The feature in use that needs the highest format, or null if any agent will do. */
export function neededFormat(view: View): NeededFormat | null {
  const newestFirst = VERSIONED_FEATURES.toSorted((a, b) => b.format - a.format);
  const found = newestFirst.find(({ isUsed, isNeeded = isUsed }) => isNeeded(view));
  return found === undefined ? null : { format: found.format, feature: found.name };
}

/** Old agents print this refusal, so its code must be one that format 1 knows. */
export function mustHaveNeededFormat(view: View, request: JoinRequest): void {
  const { invite, format } = request;
  const needed = neededFormat(view);
  const assumed = format ?? assumedFormat(view, request);
  if (needed === null || assumed >= needed.format || view.invites.get(invite)?.allowsOlder === true) return;
  const found = format === undefined ? 'runs Kith 0.1.0, which may be too old' : `has format ${format}`;
  throw new PlatformError(
    'conflict',
    `Cannot join: the cluster uses ${needed.feature}, so its agents need format ${needed.format} or newer. This host ${found}`,
    {
      hint: "Install the cluster's version of Kith on this host, then use the same invite. To admit this agent even though it may ignore that feature, run `kith invite --allow-older` on a member",
    },
  );
}

/** Kith 0.1.0 states no format, and its request only shows a range. Without `strict-joins`, a doubt admits the host. */
function assumedFormat({ safeguards }: View, { canStream }: JoinRequest): number {
  const [lowest, highest] =
    canStream === true
      ? [formats.FORMAT_WITH_STREAMED_JOINS, formats.FORMAT_WITH_CHECKED_JOINS - 1]
      : [1, formats.FORMAT_WITH_STREAMED_JOINS - 1];
  return safeguards.has('strict-joins') ? lowest : highest;
}
