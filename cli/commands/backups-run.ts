import { backupProgress, backupSchedulePath } from '../lib/data/backups.ts';
import { defineCommand } from '../lib/line/command.ts';
import { proofLine } from '../lib/data/proof-line.ts';
import { whilePolling } from '../lib/data/volumes.ts';

/** The longest timer. A first backup can take days, and the agent ends one that stalls. */
const BACKUP_MS = 2 ** 31 - 1;

export default defineCommand({
  args: { schedule: { is: 'required', summary: 'id from `kith backups`' } },
  flags: {
    verify: { kind: 'boolean', summary: 'test a restore of the newest backup, instead of making one' },
  },
  details:
    'Waits for the backup. Exits with status 1 if it failed or is partial. With --verify, Kith restores into an isolated place and opens the databases there. The status is then 1 unless every test passed.',
  async run({ api, screen, args, flags }) {
    if (flags.verify) {
      const proofs = await screen.progress('Testing a restore', () =>
        api.post(`${backupSchedulePath(args.schedule)}/proofs`, undefined, { timeoutMs: BACKUP_MS }),
      );
      if (screen.isJson) screen.json(proofs);
      else for (const proof of proofs) screen.line(proofLine(proof));
      return proofs.every(({ outcome }) => outcome === 'passed') ? 0 : 1;
    }
    const readProgress = async (signal: AbortSignal): Promise<string | null> => {
      const running = await api.get('/kith/running-backups', { signal });
      const own = running.find(({ schedule }) => schedule === args.schedule);
      return own === undefined ? null : backupProgress(own);
    };
    const backup = await screen.progress(
      'Backing up',
      (update) =>
        whilePolling(readProgress, update, () =>
          api.post(`${backupSchedulePath(args.schedule)}/backups`, undefined, {
            timeoutMs: BACKUP_MS,
          }),
        ),
      ({ id, status }) => `${status}, ${id}`,
    );
    if (screen.isJson) screen.json(backup);
    else if (backup.error !== null) screen.line(backup.error);
    if (backup.note !== undefined) screen.warn(backup.note);
    return backup.error === null ? 0 : 1;
  },
});
