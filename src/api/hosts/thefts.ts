import type { PeerId } from '../../ids.ts';
import { issuedBy } from '../../ledger/issued/passes.ts';
import { exposedSecrets } from '../../ledger/thefts/exposed-secrets.ts';
import type { View } from '../../ledger/view.ts';
import { volumesAt } from '../../ledger/volumes/volumes-at.ts';
import { NO_OLDER_HOSTS } from '../../previous-release.ts';
import type { PassResource } from '../people/pass.ts';

export type StolenHostResource = {
  readonly id: string;
  readonly name: string;
  /** Whether a token that it may have still works. Repeat the report to end it. */
  readonly has_access: boolean;
  /** The volumes that were on it, and are not recovered yet. */
  readonly volumes: readonly { readonly app: string; readonly name: string }[];
};

export type ExposedSecretResource = {
  readonly id: string;
  readonly name: string;
  /** Who replaces it. */
  readonly by: 'kith' | 'owner';
  /** The owner's next step, or what Kith waits for. */
  readonly hint: string;
};

export type TheftsResource = {
  readonly hosts: readonly StolenHostResource[];
  /** What those hosts can read, and is still in use. */
  readonly secrets: readonly ExposedSecretResource[];
  /** Always empty. */
  readonly older_hosts: readonly string[];
};

export type TheftReportResource = {
  readonly host: StolenHostResource;
  /** Replaces the caller's token, if the stolen host may have that. Repeat the request with it to end the old one. */
  readonly token: string | null;
  /** The cluster's CA from now on. */
  readonly ca_cert: string | null;
  /** The tokens, invites and links that this request has ended. */
  readonly ended: readonly PassResource[];
  /** The names of hosts that cannot hear of the theft now. */
  readonly absent_hosts: readonly string[];
};

export function theftsResource(view: View): TheftsResource {
  return {
    hosts: [...(view.thefts?.hosts.keys() ?? [])].sort().map((id) => stolenHost(view, id)),
    secrets: exposedSecrets(view),
    ...NO_OLDER_HOSTS,
  };
}

export function stolenHost(view: View, id: PeerId): StolenHostResource {
  return {
    id,
    name: view.members.get(id)?.name ?? id,
    has_access: issuedBy(view, { host: id, isStolen: true }).length > 0,
    volumes: volumesAt(view, id).map(({ app, volume }) => ({ app: app.name, name: volume.name })),
  };
}
