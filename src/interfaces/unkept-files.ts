import type { UnkeptDyno } from '../api/data/unkept.ts';
import type { DynoFate } from '../api/data/ended-data.ts';
import type { AppId, DynoId, PeerId, ReleaseId, VolumeId } from '../ids.ts';
import type { UnkeptData } from '../lib/reports/unkept-data.ts';

/** Gives a dyno's data to new, empty volumes on its host, and mounts those for its process type. */
export type KeepOrder = {
  readonly app: AppId;
  readonly dyno: DynoId;
  readonly type: string;
  readonly parts: readonly {
    readonly volume: VolumeId;
    readonly copy: string;
    readonly path: string;
    readonly data: UnkeptData;
    /** The volume stays empty unless the dyno has written a file there since this time, in wall ms. */
    readonly ifWrittenSince?: number;
  }[];
  /** The volumes are for an image's `VOLUME` paths, and the order begins by creating them. */
  readonly creates?: true;
};

/** What its host must know of a dyno, to put its data into the trash when it has ended. */
export type TrashableDyno = {
  readonly app: AppId;
  readonly release: ReleaseId;
  readonly type: string;
  readonly index: number;
  readonly isOneOff: boolean;
  readonly format: 'slug' | 'image';
  /** The paths of its volumes and host folders. */
  readonly mounts: readonly string[];
  /** Its start, in wall ms. */
  readonly since: number;
};

/** A running dyno that has written files in a folder. */
export type Writer = { readonly peer: PeerId; readonly dyno: DynoId; readonly index: number };

/** Data that dynos on any host have outside their volumes. */
export interface UnkeptFiles {
  /** Looks into the app's dynos now. For a host that is slow, its facts count. Never rejects. */
  look(app: AppId, withinMs?: number): Promise<readonly UnkeptDyno[]>;
  /** What happens to the data of the formation's dynos that ran `agoMs` ago. Leaves out slow hosts, and never rejects. */
  fates(app: AppId, agoMs: number): Promise<readonly DynoFate[]>;
  /** Call before a mount hides a folder. What these dynos have there then goes to the trash. Never rejects. */
  hide(app: AppId, type: string, folder: string): Promise<readonly Writer[]>;
  /** Resolves once this copy in a host's trash has the files that were left in its dyno. Rejects if they do not fit. */
  fetch(peer: PeerId, copy: string): Promise<void>;
  /** Resolves once the order is on the host's disk. From then on, that host finishes it unattended. */
  keep(peer: PeerId, order: KeepOrder): Promise<void>;
  /** Resolves once no order for the volume is open. Rejects if it lacks some files then, or an attempt fails. */
  untilKept(peer: PeerId, volume: VolumeId): Promise<void>;
}

export type KeepPart = KeepOrder['parts'][number];
