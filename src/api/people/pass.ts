import type { OpenPass, Pass, Source } from '../../ledger/issued/issued-types.ts';
import { openPasses, treeOf } from '../../ledger/issued/passes.ts';
import type { View } from '../../ledger/view.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import { isExpired } from './token.ts';
import { issuerResource, type IssuerResource } from './issuer.ts';

export type PassResource = {
  readonly id: string;
  readonly type: Pass['type'];
  /** Null for an invite. */
  readonly user: string | null;
  readonly description: string;
  readonly issued_by: IssuerResource | null;
  readonly created_at: string;
  readonly expires_at: string | null;
};

/** What a request has ended, and what the host or user issued that still works. */
export type AccessChange = {
  readonly ended: readonly PassResource[];
  readonly remaining: readonly PassResource[];
};

/** Leaves out the passes that have expired. */
export function liveResources(view: View, passes: readonly OpenPass[], now: number): readonly PassResource[] {
  return passes
    .filter((pass) => !isExpired(pass, now))
    .map(({ op, id, type, user, description, createdAt, expiresAt }) => ({
      id,
      type,
      user,
      description,
      issued_by: issuerResource(view, op),
      created_at: isoTime(createdAt),
      expires_at: expiresAt === null ? null : isoTime(expiresAt),
    }));
}

export function issuedResources(
  view: View,
  sources: readonly Source[],
  now: number,
): readonly PassResource[] {
  const trees = sources.map((source) => treeOf(view, source, []));
  return liveResources(
    view,
    openPasses(view).filter(({ op }) => trees.some((tree) => tree.has(op))),
    now,
  );
}

export function accessChange(
  before: View,
  after: View,
  sources: readonly Source[],
  now: number,
): AccessChange {
  const ended = openPasses(before).filter(({ op }) => after.issued.endings.has(op));
  return { ended: liveResources(before, ended, now), remaining: issuedResources(after, sources, now) };
}
