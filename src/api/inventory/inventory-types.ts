import type { DatabaseEngine } from '../../lib/databases/engines.ts';
import type { AppRef } from '../app.ts';
import type { PeerRef } from '../peer-names.ts';

/** Whether data would survive one kind of accident. Only `yes` may be shown in green. */
export type SurvivalAnswer = {
  readonly verdict: 'yes' | 'partly' | 'unknown' | 'no';
  /** The copy that would be left, or what is missing. */
  readonly text: string;
  /** Present if this is normal for a single host with a working backup, and so is not a warning. */
  readonly expected?: boolean;
};

/** A volume, a database or a host folder, with its protection. */
export type DataResource = {
  /** The id of the volume or add-on. For a folder, `APP_ID/NAME`. For data in a dyno, `APP_ID/DYNO/PATH`. */
  readonly id: string;
  /** `dyno` is data outside a volume. Its name is its path. */
  readonly type: 'volume' | DatabaseEngine | 'folder' | 'dyno';
  readonly name: string;
  /** Its id and name are empty for a host folder that no app mounts. */
  readonly app: AppRef;
  /** The host that writes it. Null for a host folder, and for a database on a server that Kith does not run. */
  readonly peer: PeerRef | null;
  /** For a host folder, whether an admin has turned its backups on. */
  readonly backups?: boolean;
  /** For a host folder whose hosts were all removed, the command that adds it again with its former path. */
  readonly add_command?: string;
  readonly last_backup: { readonly created_at: string; readonly location: string } | null;
  /** The last test restore that passed. `sampled` means that it restored only a part of the files. */
  readonly last_verified: { readonly tested_at: string; readonly sampled: boolean } | null;
  /** Set from a failed test restore until one of the same schedule passes. */
  readonly test_failed_at: string | null;
  readonly dead_host: SurvivalAnswer;
  readonly deletion: SurvivalAnswer;
  readonly fire: SurvivalAnswer;
};

export type DataSizeResource = {
  /** As in `DataResource`. */
  readonly id: string;
  readonly bytes: number;
  /** `server` counts the other add-ons on its server too. `backup` stands in if the data could not be measured. */
  readonly of: 'data' | 'server' | 'backup';
};

/** Moves data to the host `to`. */
export type PlannedSwitch = {
  readonly subject: string;
  readonly app: AppRef;
  /** The volume's id. */
  readonly volume: string;
  /** Set for a database server: `:provider` in the path of its switch. */
  readonly provider: string | null;
  readonly from: PeerRef;
  readonly to: PeerRef;
  /** Whether `to` has a current copy. Otherwise all files are sent first. */
  readonly swap: boolean;
  readonly command: string;
};
