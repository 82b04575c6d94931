import type { VolumeBackupResource } from '../../src/api/data/volume-backup.ts';
import { formatBytes } from '../lib/print/bytes.ts';
import { defineCommand } from '../lib/line/command.ts';
import { formatMoment } from '../lib/print/time.ts';
import { backupsPath } from '../lib/data/volumes.ts';

export default defineCommand({
  ofApp: true,
  details:
    "The seven newest backups of each volume are kept, even after the volume is destroyed. Restore one into any of the app's volumes with `kith volumes:restore NAME --from BACKUP`.",
  async run(context) {
    const { api, screen, world } = context;
    const app = await context.app();
    const backups = await api.get(backupsPath(app));
    if (screen.isJson) return screen.json(backups);
    if (backups.length === 0) {
      screen.line(`No volume backups for ⬢ ${app} on any peer`);
      return;
    }
    screen.table(
      ['BACKUP', 'VOLUME', 'SIZE', 'MADE', 'KEPT ON'],
      backups.map((backup) => [
        backup.id,
        backup.volume.name,
        formatBytes(backup.bytes),
        formatMoment(backup.created_at, world.now()),
        holdersOf(backup),
      ]),
    );
  },
});

/** The peers that hold the backup. If none does, the intended peer, marked as unreachable. */
function holdersOf({ held_by, peer }: VolumeBackupResource): string {
  return held_by.length === 0 ? `${peer.name} (not reachable)` : held_by.map(({ name }) => name).join(', ');
}
