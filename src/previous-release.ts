/*
 * All that this version sends, writes or does only for Kith 0.24.0. Once `OLDEST_FORMAT` rises above 23, delete this
 * file and whatever the type checker then reports.
 */
import type { VolumeId } from './ids.ts';
import { FORMAT_WITH_SAFE_DEFAULTS } from './ledger/format.ts';
import { RULES } from './ledger/settings/setting-types.ts';

// Joins, upgrades and links

/** Without it, 0.24.0 sends a joiner the whole ledger in one response, or refuses it. */
export const STREAMED_JOIN = { canStream: true } as const;

type Announced = { readonly name: string; readonly format?: number };
type Member = { readonly facts: Announced | null; readonly remembered?: Announced };

/** Whether the member was last known to run 0.24.0. */
export function runsPreviousRelease({ facts, remembered }: Member): boolean {
  return ((facts ?? remembered)?.format ?? Infinity) < FORMAT_WITH_SAFE_DEFAULTS;
}

/**
 * Names a member with 0.24.0, which lends no volumes to one-off dynos and makes none from an image's `VOLUME`. Both
 * protect data and survive a downgrade, so they wait for that member, but not for the cluster's format.
 */
export function hostOfPreviousRelease(members: readonly Member[]): string | undefined {
  const found = members.find(runsPreviousRelease);
  return (found?.facts ?? found?.remembered)?.name;
}

/** The API of 0.24.0 names no format. It ignores `allow`, opens the port to everyone, and lacks `NEWER_STEPS`. */
export function isPreviousApi(cluster: { readonly format?: number }): boolean {
  return cluster.format === undefined;
}

/** 0.24.0 does not list these steps, so they would look done. */
export const NEWER_STEPS: readonly string[] = ['new-features', 'close-ports'];

/** 0.24.0 cannot load a bundle that builds on an annotated tag, which its own releases may name. */
export function canBeBundleBase(gitType: string | null): boolean {
  return gitType === 'commit';
}

// Cluster settings

/** In a zone. Without it, the command of 0.24.0 says that zones are not reserved. */
export const ZONE_FIELDS = { enforced: true } as const;

/**
 * In the cluster. Without it, the command of 0.24.0 no longer asks before `postdeploy`, and grants older projects all
 * devices.
 */
export function formerSettingsField(settings: Switches): { readonly safeguards: Switches } {
  return { safeguards: { ...settings, ...Object.fromEntries(RULES.map((name) => [name, true])) } };
}

/** The agent of 0.24.0 shows and takes settings only under this name. */
export const FORMER_SETTINGS_FIELD = 'safeguards';

/** The API of 0.24.0 ignores `delete_old_backups`, and lets backups expire. */
export function alwaysDeletesBackups(cluster: { readonly delete_old_backups?: boolean }): boolean {
  return cluster.delete_old_backups === undefined;
}

type Switches = Readonly<Record<string, boolean>>;

// Messages and facts

/** In the message `vector`. Without it, 0.24.0 answers with whole records of facts, which this version does not read. */
export const VECTOR_FIELDS = { asksFacts: true } as const;

/** In the message `command`. 0.24.0 refuses a request for a turn without them, although it uses only the key. */
export const TURN_REQUEST_FIELDS = { command: { type: '' }, context: { user: '', request: null } } as const;

/** In the message `result`. 0.24.0 drops a refusal without it, and waits for the turn until its time is up. */
export const TURN_REFUSAL_FIELDS = { vector: {} } as const;

/** In both first notes of a channel. Without it, 0.24.0 does not pace its bulk data, which then fills the link. */
export const CHANNEL_FIELDS = { pongs: true } as const;

/** In an app's autosleep. Without it, `ps:autosleep` of 0.24.0 throws. */
export const AUTOSLEEP_FIELDS: { readonly older_peers: readonly never[] } = { older_peers: [] };

// Data

/** Without this, 0.24.0 asks only the sender for the backup that it is to restore. */
export const FROM_HOLDERS = { from: 'holders' } as const;

/** Without it in a holder's greeting, 0.24.0 does not verify its live copy. */
export const FEED_ABILITIES = { canVerify: true } as const;

/** Without these, 0.24.0 rejects the reply to the restore of a host folder. */
export const UNUSED_RESTORE_FIELDS = { unowned: 0, blocked: 0, firstBlocked: null };

/**
 * Under roles from before format 17, 0.24.0 asks the majority for a volume's lease. Voters must refuse a copy that has
 * been replaced, or its writer would go on beside the next one. Null for the bid of a singleton.
 */
export function mountOfMajorityBid(
  dyno: string,
): { readonly volume: VolumeId; readonly copy: string } | null {
  const [volume, copy] = dyno.split('.');
  return copy === undefined ? null : { volume: volume as VolumeId, copy };
}

// Builds

/** Without it, the next build on 0.24.0 does not tell SvelteKit to read the router's headers. */
export const SLUG_MARKS = { knowsRouter: true } as const;
/** Without it, the next build on 0.24.0 ignores EXPOSE, and may use the host's own BuildKit. */
export const IMAGE_MARKS = { followsDocker: true } as const;

// Releases and projects

/** Its agents send no `config_state`, so the CLI applies their rule. Without them, that field is required. */
export function saidConfigState<State, Release extends { readonly config_state?: State }>(
  release: Release,
  rule: (release: Release) => State,
): State {
  return release.config_state ?? rule(release);
}

/** Without it, the CLI backs up only the volumes before an update, and saves no restore point. */
export const KEEPS_POINTS = { keeps_points: true } as const;

/** Without it, the CLI runs a release whose number means other code at the site than at the office. */
export const STRICT_OFFICE = { strict_office: true } as const;

// Routers and alarms

/**
 * In a router's greetings to its agent, its primary, its predecessor and its successor. Without them, 0.24.0 shows
 * guarded apps as in maintenance, hands over no published ports, and sends whole tables.
 */
export const ROUTER_CAPABILITIES = {
  hasGate: true,
  packsLogs: true,
  takesDeltas: true,
  takesPublished: true,
} as const;

/** In the op that creates an app. Without it, 0.24.0 does not compress the app's responses. */
export const COMPRESSION_MARK = { compresses: true } as const;

/** In a request to relay a notification. 0.24.0 lacks it. */
export const READS_REFUSALS = { readsRefusals: true } as const;

/** 0.24.0 would take a refusal by some recipients for a failure, and repeat the mail. */
export function failureForSender<Failure>(
  failure: Failure,
  readsRefusals: boolean | undefined,
): Failure | null {
  return readsRefusals === true || typeof failure === 'string' ? failure : null;
}

/** 0.24.0 asks for a week of metrics as `24h` with `wantsWeek`. */
export function askedRange<Range>(asked: {
  readonly range: Range;
  readonly wantsWeek?: boolean | undefined;
}): Range | '7d' {
  return asked.wantsWeek === true ? '7d' : asked.range;
}

// Fields of the API

/** The command of 0.24.0 fails on a list of thefts without it. */
export const NO_OLDER_HOSTS = { older_hosts: [] } as const;

/** Without it, an office tells its admins that the site is too old to treat them as admins. */
export const TUNNEL_REPLY = { knowsAdmins: true } as const;
