import type { AddonId, AppId, BackupId, OpId, PeerId, ProcessType, ReleaseId, VolumeId } from '../../ids.ts';
import type { StoredDump } from '../addons/addon-types.ts';
import type { ContainerSettings } from '../containers/container-types.ts';
import type { CheckSetting } from '../health-checks/check-types.ts';
import type { UserEmail } from '../values.ts';

/** What follows the backup. `return` goes back to another point, and `retry` repeats an unfinished update or return. */
export const POINT_REASONS = ['manual', 'update', 'return', 'retry'] as const;
export type PointReason = (typeof POINT_REASONS)[number];
export const POINT_OUTCOMES = ['open', 'failed', 'succeeded'] as const;
export type PointOutcome = (typeof POINT_OUTCOMES)[number];
/** In the order of progress. `abandoned` has changed no data, and `broken` may have restored only a part. */
export const JOB_STAGES = ['preparing', 'saving', 'abandoned', 'restoring', 'broken', 'succeeded'] as const;
export type JobStage = (typeof JOB_STAGES)[number];
export const RUNNING_STAGES: readonly JobStage[] = ['preparing', 'saving', 'restoring'];

export type DataId = VolumeId | AddonId;

/** What a job and the point that it saves have in common. It is the same in each of `apps`. */
export type PointHead = {
  readonly id: string;
  /** Orders the points without a clock. */
  readonly number: number;
  readonly apps: readonly AppId[];
  readonly reason: PointReason;
  readonly user: UserEmail;
  /** Wall ms. */
  readonly at: number;
  /** Of the project's Compose file. */
  readonly revision: string | null;
  /** The point to go back to once this one is saved. */
  readonly to: string | null;
  /** The user went back without saving the present data, so the point only records that. */
  readonly isEmpty?: true;
};

/** One app's share of a restore point. */
export type SavedApp = {
  readonly release: ReleaseId | null;
  readonly types: readonly {
    readonly type: ProcessType;
    readonly quantity: number;
    readonly settings: ContainerSettings;
    readonly check: CheckSetting | null;
  }[];
  readonly volumes: readonly {
    readonly volume: VolumeId;
    readonly mount: { readonly type: ProcessType; readonly path: string } | null;
    /** An archive. A cache, and a volume that no dyno mounts, have neither this nor `run`. */
    readonly backup: BackupId | null;
    /** A snapshot in the repository of one of the volume's schedules. */
    readonly run?: OpId;
  }[];
  readonly databases: readonly (StoredDump & { readonly addon: AddonId })[];
};

/** `outcome` is that of the update or return that followed. */
export type RestorePoint = PointHead & SavedApp & { readonly outcome: PointOutcome };

/** `agent/deploys/updates/point-job.ts` explains the stages. */
export type PointJob = PointHead & {
  readonly stage: JobStage;
  /** Whether the dynos stop. A backup of apps without data stops nothing. */
  readonly holds: boolean;
  /** The names of volumes that need no backup. */
  readonly caches: readonly string[];
  /** After a return, the client applies the old Compose file and starts the dynos. */
  readonly staysStopped: boolean;
  /** A build has asked for the point, so no client will report an outcome. */
  readonly isUnattended?: true;
  /** A failed automatic update restores only this data, and rolls back its release itself. */
  readonly only?: readonly DataId[];
  /** The apps that serve the job's databases, whose URLs are sealed. A stored job may lack them. */
  readonly servers?: readonly AppId[];
  /** The peer that was asked for the job. */
  readonly peer?: PeerId;
  readonly error: string | null;
};

/** The latest job, and the points with the newest first. */
export type RestorePoints = { readonly job: PointJob | null; readonly points: readonly RestorePoint[] };

export type PointBody =
  | { readonly kind: 'point.job'; readonly app: AppId; readonly job: PointJob }
  | {
      readonly kind: 'point.set';
      readonly app: AppId;
      readonly id: string;
      readonly point: RestorePoint | null;
    };

export type PointCommand =
  | { readonly type: 'point.start'; readonly job: Omit<PointJob, 'number' | 'stage' | 'error'> }
  /** Writes nothing unless the job is at the stage `from`. */
  | {
      readonly type: 'point.advance';
      readonly id: string;
      readonly from: JobStage;
      readonly stage: JobStage;
      readonly error: string | null;
      readonly saved: Readonly<Record<AppId, SavedApp>>;
    }
  | { readonly type: 'point.forget'; readonly id: string }
  | {
      readonly type: 'point.settle';
      readonly apps: readonly AppId[];
      readonly id: string;
      readonly outcome: PointOutcome;
    };
