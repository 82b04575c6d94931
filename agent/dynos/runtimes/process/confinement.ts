import type { VolumeMount } from '../../../../src/interfaces/runtime.ts';
import type { CgroupFiles, Launch } from '../keeper/protocol.ts';
import type { DynoFiles } from './dyno-files.ts';
import type { Device } from '../lib/devices.ts';
import type { Containment } from '../../../lib/processes/process-tree.ts';
import type { DynoRank } from '../../../../src/lib/limits/give-way.ts';

export type ConfineOptions = {
  readonly dyno: string;
  readonly files: DynoFiles;
  /** The dyno's dedicated user. Null if the agent cannot switch users. */
  readonly uid: number | null;
  readonly rank?: DynoRank | undefined;
  readonly tty: boolean;
  /** Whether stdio goes to a client. */
  readonly isAttached: boolean;
  /** Enforced only if the dyno has its own user or user namespace, since the kernel counts processes by those. */
  readonly processesMax: number;
  /** KEEPER/DYNO, unique to this start of this dyno. */
  readonly owner: string;
  readonly cgroup: CgroupFiles | null;
  /** Mount paths are as seen from inside the dyno. */
  readonly volumes: readonly VolumeMount[];
  readonly devices?: readonly Device[];
  /** See `DynoSpec.leaseFile`. */
  readonly leaseFile?: string | undefined;
};

/** What a sandbox adds to a launch. */
export type Confinement = Pick<Launch, 'argv' | 'cwd' | 'env' | 'uid'> & {
  readonly containment: Containment;
  /** Where the dyno sees its copy of the slug. */
  readonly home: string;
  /** The dyno's directory for temporary files. */
  readonly tmp: string;
};
