import type { BackupsView } from './backups/backup-types.ts';
import type { AppId, ClusterId, OpId, PeerId, PipelineId, PromotionId } from '../ids.ts';
import type { Invite, Token, User } from './access/access-types.ts';
import type { Provider } from './addons/provider-types.ts';
import type { FloatingAddresses } from './addresses/address-types.ts';
import type { App } from './apps/app-types.ts';
import type { Credential } from './credentials/credential-types.ts';
import type { Member, Stack, StackOrder } from './cluster/cluster-types.ts';
import type { Acme } from './domains/acm-types.ts';
import type { Timeline } from './events/event-types.ts';
import type { KnownRegistry } from './images/image-types.ts';
import type { IssuedState } from './issued/fold-issued.ts';
import type { Channel } from './notifications/notify-types.ts';
import type { BackedUpFolders, Folders } from './folders/folder-types.ts';
import type { UserEmail } from './values.ts';
import type { Pipeline, Promotion } from './pipelines/pipeline-types.ts';
import type { InternalPortHolder } from './internal-ports/port-numbers.ts';
import type { Https } from './https/https-types.ts';
import type { KeptProjects } from './projects/project-types.ts';
import type { Rollout, Subject } from './rollouts/rollout-types.ts';
import type { StepRecord, Upgrade } from './upgrades/upgrade-types.ts';
import type { ClusterSetting, ClusterStanding, SettingOrRule } from './settings/setting-types.ts';
import type { WebPorts } from './web-ports/web-port-types.ts';
import type { Sites } from './sites/site-types.ts';
import type { Thefts } from './thefts/theft-types.ts';
import type { Zones } from './zones/zone-types.ts';
import type { History } from './wal-history/history-types.ts';
import type { ClusterCa } from './authorities/authority-types.ts';
import type { Policy } from './protection/protection-types.ts';

/**
 * The cluster state derived from the ledger. Peers with the same ops have the same view, regardless of arrival order.
 * Immutable; `applyOps` returns the next view.
 */
export type View = {
  readonly cluster: ClusterId | null;
  readonly clusterName: string;
  /** The format that every member has. It only rises, and gates new features, joins and downgrades. */
  readonly format: number;
  readonly ca: ClusterCa | null;
  readonly members: ReadonlyMap<PeerId, Member>;
  readonly invites: ReadonlyMap<string, Invite>;
  readonly tokens: ReadonlyMap<string, Token>;
  /** Users with a role, by lower-case email. */
  readonly users: ReadonlyMap<UserEmail, User>;
  /** The person as whom the hosts' sockets and tokens act. Absent until one is named, and while that user is not an admin. */
  readonly firstAdmin?: UserEmail;
  /** When each user who has no role now was removed. */
  readonly formerUsers: ReadonlyMap<UserEmail, number>;
  /** Who issued each token, invite and credential. */
  readonly issued: IssuedState;
  /** Passwords, passkeys and invitations of users. */
  readonly credentials: readonly Credential[];
  /** Data key that new config values are sealed with. */
  readonly dataKey: string | null;
  /** Live apps and destroyed ones (`destroyed`): tombstones keep late ops from reviving them. */
  readonly apps: ReadonlyMap<AppId, App>;
  /** Live apps by name. */
  readonly names: ReadonlyMap<string, AppId>;
  /** Live custom domains, lower case. */
  readonly domains: ReadonlyMap<string, AppId>;
  /** Open internal ports by number. */
  readonly ports: ReadonlyMap<number, InternalPortHolder>;
  readonly addresses: FloatingAddresses;
  readonly folders: Folders;
  /** Absent until an admin has made such a choice. */
  readonly backedUpFolders?: BackedUpFolders;
  readonly backups: BackupsView;
  /** By the app of the PostgreSQL server. */
  readonly histories: ReadonlyMap<AppId, History>;
  readonly pipelines: ReadonlyMap<PipelineId, Pipeline>;
  /** Every promotion ever requested. */
  readonly promotions: ReadonlyMap<PromotionId, Promotion>;
  /** Add-on providers by id: registered ones, and built-in ones that have settings. */
  readonly providers: ReadonlyMap<string, Provider>;
  /** The ACME account for automatic certificates. Null until an admin sets it. */
  readonly acme: Acme | null;
  /** The cluster domain and the DNS hook. */
  readonly https: Https;
  /** The settings that are on. */
  readonly settings: ReadonlySet<ClusterSetting>;
  /** What the command `settings.migrate` has yet to write. Absent once that is nothing. */
  readonly unmigrated?: ReadonlySet<SettingOrRule>;
  /** Set if the founder had no protection policy, or did not record `--protection off`. */
  readonly policyAtFounding?: 'absent' | 'unrecorded';
  /** Absent until the cluster has a policy. Read it with `policyOf`. */
  readonly protection?: Policy;
  /** Absent in a real cluster. */
  readonly standing?: Exclude<ClusterStanding, 'real'>;
  /** Absent until the cluster makes its first link. */
  readonly sites?: Sites;
  /** Absent unless a host was stolen. */
  readonly thefts?: Thefts;
  readonly webPorts: WebPorts | null;
  /** Absent until an admin sets it. Read it with `logRetentionMs`. */
  readonly logHours?: number;
  readonly zones: Zones;
  /** The latest `kith upgrade`. It stays when it is done, so that hosts that were off catch up. */
  readonly upgrade: Upgrade | null;
  /** The upgrade steps that are ordered, failed or declined, by id. Absent if there are none. */
  readonly steps?: ReadonlyMap<string, StepRecord>;
  /** The SSH public key that must have signed the package of an upgrade. */
  readonly upgradeKey: string | null;
  /** Present if an admin lets the hosts look for new releases of Kith. */
  readonly checksReleases?: true;
  /** Absent until something is deployed to sites. */
  readonly rollouts?: ReadonlyMap<Subject, Rollout>;
  /** By the id of the project's group. Absent until a project is kept. */
  readonly projects?: KeptProjects;
  /** The stack image of each architecture. */
  readonly stacks: ReadonlyMap<string, Stack>;
  readonly stackOrder: StackOrder | null;
  /** Destinations of notifications, by id. */
  readonly channels: ReadonlyMap<string, Channel>;
  /** The channels that get a regular request instead of messages. Absent if there are none. */
  readonly heartbeats?: ReadonlyMap<string, Channel>;
  /** Logins and connection settings for external image registries. */
  readonly registries: readonly KnownRegistry[];
  /** Networks that user-supplied URLs may point to, in addition to the public internet. */
  readonly allowedNetworks: readonly string[];
  readonly timeline: Timeline;
  /** Maps each request that wrote something (see `requestMark`) to one of its ops. */
  readonly requests: ReadonlyMap<string, OpId>;
  /** The number of ops whose ancestors have all arrived. */
  readonly known: number;
  /** The number of ops waiting for an ancestor or for their author's admission. */
  readonly waiting: number;
  /** Ops that could not be applied, with the reason. They are stored and forwarded, and `doctor` reports them. */
  readonly quarantined: ReadonlyMap<OpId, string>;
};
