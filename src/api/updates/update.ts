import type { TagStatus } from '../../ledger/images/running-image.ts';
import type { JobStage, PointOutcome, PointReason } from '../../ledger/restore-points/point-types.ts';
import type { AppRef } from '../app.ts';

/** What this peer last heard from a registry. `unknown`: it has not asked since the image was deployed. */
export type TagNews = {
  readonly status: TagStatus | 'pinned' | 'unknown' | 'failed';
  readonly checked_at: string | null;
  readonly error: string | null;
  /** The version that an update would bring, as text for people. */
  readonly latest_version?: string;
  /** The check failed because the registry no longer has the tag. */
  readonly gone?: true;
};

export type ImageUpdateResource = TagNews & {
  readonly app: AppRef;
  readonly image: string;
  readonly digest: string;
  /** The version that runs, as text for people. */
  readonly version: string;
  /** Set if the image was deployed for one architecture only. */
  readonly architecture: 'amd64' | 'arm64' | null;
  readonly auto_update: boolean;
  readonly back_up_first: boolean;
  readonly save_point: boolean;
};

/** The apps that are updated together: those of a project, or a single one. */
export type UpdateResource = {
  readonly name: string;
  readonly type: 'catalogue' | 'project' | 'app';
  /** In the order of starting. */
  readonly apps: readonly AppRef[];
  readonly available: boolean;
  /** `changed`: this version of Kith has another entry than the one that is installed. */
  readonly entry: { readonly name: string; readonly changed: boolean } | null;
  readonly images: readonly ImageUpdateResource[];
};

export type RestorePointResource = {
  readonly id: string;
  readonly reason: PointReason;
  /** Of the update or return that followed. */
  readonly outcome: PointOutcome;
  /** The point that the apps then went back to. */
  readonly to: string | null;
  readonly user: string;
  readonly created_at: string;
  readonly bytes: number;
  /** Of the project's Compose file. */
  readonly revision: string | null;
  readonly releases: readonly {
    readonly app: AppRef;
    readonly id: string;
    readonly label: string;
    /** The ids of the release and its slug in Heroku's API. */
    readonly uuid: string;
    readonly slug?: string;
    readonly image_version?: string;
  }[];
  /** Why going back to it is impossible now. */
  readonly obstacle: string | null;
};

/** `id` is also that of the point that the job saves. */
export type PointJobResource = {
  readonly id: string;
  readonly reason: PointReason;
  readonly stage: JobStage;
  readonly error: string | null;
};

export type UpdateInfoResource = UpdateResource & {
  /** Always true. */
  readonly keeps_points: boolean;
  /** Whether any of the apps uses a volume, an add-on or a writable host folder. */
  readonly has_data: boolean;
  readonly revision: string | null;
  /** Newest first. */
  readonly points: readonly RestorePointResource[];
  /** The point before an update or return that has not succeeded. */
  readonly unfinished: string | null;
  readonly job: PointJobResource | null;
  /** Data that a point lacks, or that other apps use too. */
  readonly cautions: readonly string[];
};

/** The versions of an app's image before and after an update, as text for people. */
export type VersionChange = { readonly app: string; readonly from: string; readonly to: string };
