import type { Cast, FilesLab } from '../files-lab.ts';

/** Long enough for a fast failover, were one allowed. */
export const FAILOVER_MS = 35_000;

/** One event in the life of a volume. The lab undoes all faults afterwards, and checks rows and files. */
export type FilesRound = {
  readonly about: string;
  /** Three by default. */
  readonly hosts?: 2;
  /** The database and the files are in two volumes. */
  readonly isTied?: true;
  /** The copy may take over without the latest rows. They must then be in the old writer's kept folder. */
  readonly mayLose?: boolean;
  /** No request through a spared host may fail. */
  readonly failsNothing?: boolean;
  /** The next round needs a new lab. */
  readonly isFinal?: true;
  /** Throws if it finds a problem. @returns a remark to print, if any */
  readonly run: (files: FilesLab, cast: Cast) => Promise<string | void>;
};

export type FilesRounds = Readonly<Record<string, FilesRound>>;

export async function moveTo(files: FilesLab, target: Cast['writer']): Promise<void> {
  await files.kith('volumes:move', 'data', target.name);
  await files.servedBy(target);
}
