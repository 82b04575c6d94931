import type { OpId } from '../../ids.ts';
import type { Pass } from '../../ledger/issued/issued-types.ts';
import type { View } from '../../ledger/view.ts';

export type IssuerResource = {
  /** Null if the ledger does not record it. */
  readonly user: string | null;
  /** What the user had signed in with. Null for the host's socket, or if it is unknown. */
  readonly with: { readonly type: Pass['type']; readonly id: string } | null;
  readonly peer: { readonly id: string; readonly name: string };
};

export function issuerResource({ issued, members }: View, op: OpId): IssuerResource | null {
  const pass = issued.passes.get(op);
  if (pass === undefined) return null;
  const { by, host } = pass;
  const parent = by?.pass == null ? undefined : issued.passes.get(by.pass);
  return {
    user: by?.user ?? null,
    with: parent === undefined ? null : { type: parent.type, id: parent.id },
    peer: { id: host, name: members.get(host)?.name ?? host },
  };
}
