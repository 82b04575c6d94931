import { isRehearsal } from '../../ledger/settings/standing.ts';
import type { View } from '../../ledger/view.ts';
import type { PeerId } from '../../ids.ts';
import { peerRef } from '../peer-names.ts';
import type { WebPorts } from '../../ledger/web-ports/web-port-types.ts';
import { CLUSTER_SETTINGS } from '../../ledger/settings/setting-types.ts';
import { logRetentionHours } from '../../ledger/log-retention/retention.ts';
import { formerSettingsField } from '../../previous-release.ts';

export type ClusterResource = {
  readonly id: string | null;
  readonly name: string;
  readonly self: { readonly id: string; readonly name: string };
  /** The CA certificate (PEM) that `git` and the Heroku CLI must trust. Null until the ledger has synced. */
  readonly ca_cert: string | null;
  /** Its SHA-256, for `kith login --fingerprint`. Only `GET /kith/cluster` has it. */
  readonly ca_fingerprint?: string;
  readonly members: readonly { readonly id: string; readonly name: string }[];
  /** The number of ops this peer has. A peer with a lower count than another is behind. */
  readonly writes: number;
  /** Changes each time the responding agent starts. */
  readonly run: string;
  /** Whether each of the cluster's settings is on. Kith 0.24.0 omits it. */
  readonly settings?: Readonly<Record<string, boolean>>;
  /** `settings`, and the rules that always hold. */
  readonly safeguards: Readonly<Record<string, boolean>>;
  /** The ports for apps that every host opens besides its own. */
  readonly web_ports: WebPorts | null;
  /** How long hosts keep log lines. */
  readonly log_retention_hours: number | null;
  /** Whether this restored cluster holds back what would harm its original. */
  readonly rehearsal: boolean;
  /** False in a restored cluster until its owner confirms. Kith 0.24.0 omits it. */
  readonly delete_old_backups?: boolean;
  /** The cluster's format. A new host needs it, and a downgrade cannot go below it. Kith 0.24.0 omits it. */
  readonly format?: number;
  /** Always null. See `format`. */
  readonly needs: { readonly format: number; readonly feature: string } | null;
  /** The responding host's setting `--home`, unless that is `auto`. */
  readonly home?: readonly string[];
  /** False if the responding host's API answers only at home. Otherwise absent. */
  readonly public_api?: boolean;
  /** Only in the answer to a join: the agent now restarts with new keys. */
  readonly fresh_keys?: boolean;
};

export type InviteResource = { readonly token: string; readonly expires_at: string };

export function clusterResource(view: View, self: PeerId, run: string): ClusterResource {
  const settings = Object.fromEntries(CLUSTER_SETTINGS.map((name) => [name, view.settings.has(name)]));
  return {
    id: view.cluster,
    name: view.clusterName,
    self: peerRef(view, self),
    ca_cert: view.ca?.cert ?? null,
    members: [...view.members.values()]
      .filter((member) => member.state === 'member')
      .map(({ peer }) => peerRef(view, peer)),
    writes: view.known,
    run,
    settings,
    ...formerSettingsField(settings),
    web_ports: view.webPorts,
    log_retention_hours: logRetentionHours(view),
    rehearsal: isRehearsal(view),
    delete_old_backups: view.backups.spared === undefined,
    format: view.format,
    needs: null,
  };
}
