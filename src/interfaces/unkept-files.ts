import type { UnkeptDyno } from '../api/data/unkept.ts';
import type { AppId, DynoId, PeerId, VolumeId } from '../ids.ts';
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
  }[];
};

/** Data that dynos on any host have outside their volumes. */
export interface UnkeptFiles {
  /** Looks into the app's dynos now. For a host that is slow or older, its facts count. Never rejects. */
  look(app: AppId, withinMs?: number): Promise<readonly UnkeptDyno[]>;
  /** Resolves once the order is on the host's disk. From then on, that host finishes it unattended. */
  keep(peer: PeerId, order: KeepOrder): Promise<void>;
  /** Resolves once no order for the volume is open. Rejects if it lacks some files then, or an attempt fails. */
  untilKept(peer: PeerId, volume: VolumeId): Promise<void>;
}
