import type { Permission, Role, Scope } from '../../rights.ts';
import type { DynoResource } from '../dynos/dyno.ts';
import type { FormationResource } from '../dynos/formation.ts';
import type { PeerResource } from '../hosts/peer.ts';
import type { TypeMounts } from '../dynos/type-mounts.ts';
import type { Outcome } from '../../ledger/outcomes/outcome-types.ts';
import type { FallbackResource } from '../deploys/fallback.ts';
import type { ProblemResource } from '../../monitoring/problems/problem-types.ts';

export type ClusterAction = 'administer' | 'install' | 'change_account';

/** The first three stand for every change that needs that permission and exposes no config vars. */
export type AppAction =
  | 'deploy'
  | 'operate'
  | 'manage'
  | 'scale'
  | 'restart'
  | 'roll_back'
  | 'read_config'
  | 'write_config'
  | 'run_commands'
  | 'grant_access'
  | 'download_volume'
  | 'download_database'
  | 'restore_data';

export type AppState =
  | 'up'
  | 'idle'
  | 'starting'
  | 'degraded'
  | 'errors'
  | 'slow'
  | 'down'
  | 'database down'
  | 'release failed'
  | 'maintenance'
  | 'stopped'
  | 'not deployed';

export type AppOverview = {
  readonly id: string;
  readonly name: string;
  readonly web_url: string;
  readonly local_url?: string;
  readonly best_url: string;
  readonly direct_url?: string;
  readonly maintenance: boolean;
  readonly state: AppState;
  /** Present if the app has problems, and the caller may not ask `doctor`. */
  readonly problems?: readonly ProblemResource[];
  /** Present if the app is a service of a Compose project. */
  readonly project?: {
    readonly name: string;
    /** The catalogue entry that the project was installed from. */
    readonly entry?: string;
    /** Present if the service runs once, and has succeeded. */
    readonly completed?: true;
  };
  /** Present if the app runs an image from a registry. */
  readonly image?: string;
  /** The version of the program in that image, as text for people. */
  readonly image_version?: string;
  /** Present if the app is one of Kith's PostgreSQL or Redis servers. */
  readonly database_server?: true;
  /** Present while the app sleeps, even if its dynos are still stopping. */
  readonly idle?: true;
  /** Present while a database server that the app uses or runs accepts no writes. */
  readonly database_down?: true;
  /** Present if the outcome of the newest release is `failed`. Older dynos may still serve. */
  readonly release_failed?: true;
  /** Present with `release_failed` if that release has a fallback. */
  readonly failed_release?: {
    readonly label: string;
    readonly slug: { readonly id: string };
    readonly outcome: Outcome;
    readonly fallback: FallbackResource;
  };
  /** The reason, if the current release runs but answers with errors. */
  readonly release_errors?: string;
  /** The reason, if the current release is live but looks broken. */
  readonly release_warning?: string;
  /** Present while the current release has yet to show that it answers as well as those before it. */
  readonly awaits_answer?: true;
  /** The current release's label, e.g. `v5`. */
  readonly release: string | null;
  readonly formation: readonly FormationResource[];
  readonly dynos: readonly DynoResource[];
  /** Present if the app mounts volumes. */
  readonly mounts?: readonly TypeMounts[];
  /** The caller's permissions. The token's scopes may allow less. */
  readonly permissions: readonly Permission[];
  /** The actions that both the caller's permissions and their token's scopes allow. */
  readonly may: Readonly<Record<AppAction, boolean>>;
};

/** The cluster as the responding peer sees it. It asks no other peer, so clients may poll it every second. */
export type OverviewResource = {
  readonly cluster: string;
  readonly user: string;
  readonly role: Role | null;
  readonly scopes: readonly Scope[];
  /** The actions that both the caller's role and their token's scopes allow. */
  readonly may: Readonly<Record<ClusterAction, boolean>>;
  /** Whether the caller may see `doctor`'s problems and the hosts' history. */
  readonly sees_cluster: boolean;
  /** Set if the cluster is linked to another. */
  readonly has_sites?: true;
  /** Set if the caller is a host's user, and may name the cluster's first admin. */
  readonly is_first_visit?: true;
  readonly peers: readonly PeerResource[];
  readonly apps: readonly AppOverview[];
};

export type SignInResource = {
  /** The link, relative to the address of the responding peer's API. */
  readonly path: string;
  readonly expires_at: string;
};
