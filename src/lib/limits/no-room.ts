import { PlatformError } from '../../errors.ts';

const MIB = 1024 ** 2;

/** The disk space that some work takes at its peak. */
export type RoomNeed = {
  /** As in "unpack the stack". */
  readonly action: string;
  readonly dir: string;
  /** The folder is Docker's. */
  readonly isInDocker?: boolean | undefined;
  readonly bytes: number;
  /** Nothing waits for a chore, so it leaves the disk's reserve. Other work leaves only what the ledger needs. */
  readonly isChore: boolean;
  /** The blob that takes the space. */
  readonly blob?: string | undefined;
};

/** Work has not begun, because it would not fit. A chore that throws this is shown as waiting for room. */
export class NoRoom extends PlatformError {
  readonly need: RoomNeed;
  /** The message without the action. */
  readonly clause: string;

  constructor(need: RoomNeed, keptMiB: number, freeBytes: number, where: string = `in "${need.dir}"`) {
    const needMiB = Math.ceil(need.bytes / MIB) + keptMiB;
    const clause = `it needs ${needMiB} MiB ${where}, which has ${Math.floor(freeBytes / MIB)} MiB free`;
    super('disk_full', `Cannot ${need.action}: ${clause}`, {
      hint: need.isChore
        ? `That includes the disk's reserve of ${keptMiB} MiB`
        : 'Free some space on this host',
    });
    this.need = need;
    this.clause = clause;
  }
}
