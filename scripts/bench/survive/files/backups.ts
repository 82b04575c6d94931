import { seconds } from '../../../netlab/databases/verdict.ts';
import { backUp, schedule } from '../../../netlab/files/backups.ts';
import type { FilesLab } from '../../../netlab/files/files-lab.ts';
import { monotonicMs } from '../../../netlab/laptop/plan.ts';
import { digits } from '../../stats.ts';
import { COPY_MS, type Figure } from './figure.ts';

const WRITE_MS = 10_000;

/** Backs up the busy database without the help of a live copy. The writers must have stopped. */
export async function measureBackup(files: FilesLab): Promise<readonly Figure[]> {
  const { third: target } = await files.ready(COPY_MS);
  await files.kith('volumes:replicate', 'data', '--off');
  await files.kith('ps:wait');
  const id = await schedule(files, target, COPY_MS);
  files.startWriters();
  await files.lab.hold(WRITE_MS);
  const [since, before] = [monotonicMs(), await files.lab.network.receivedBytes(target.index)];
  await backUp(files, id, COPY_MS);
  const sentBytes = (await files.lab.network.receivedBytes(target.index)) - before;
  const slowestMs = Math.max(...files.clients.acks(since).map(({ sentAt, endedAt }) => endedAt - sentAt));
  return [
    {
      name: `Backup after ${WRITE_MS / 1_000} s of scattered commits, which go on`,
      found: `${digits(sentBytes / 1e6)} MB sent in ${seconds(monotonicMs() - since)}, slowest request ${digits(slowestMs)} ms`,
    },
  ];
}
