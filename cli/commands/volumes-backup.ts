import type { VolumeBackupResource } from '../../src/api/data/volume-backup.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import type { Client } from '../lib/api/client.ts';
import { hideFromGit } from '../lib/deploys/hide-from-git.ts';
import { defineCommand } from '../lib/line/command.ts';
import { COPY_MS, volumesPath, whileTold, type VolumePath } from '../lib/data/volumes.ts';
import { saveNewBackup } from '../lib/data/backups.ts';
import { formatSize } from '../../src/lib/text/format-size.ts';

export default defineCommand({
  ofApp: true,
  args: { name: { is: 'required', summary: 'name or id' } },
  flags: {
    output: { short: 'o', value: 'FILE', summary: 'file to write (default: NAME.tar.zst)' },
    peer: { value: 'PEER', summary: 'store the backup on this peer instead of in a local file' },
  },
  details:
    'Dynos that mount the volume stop while its files are packed, and run again during the transfer. A database server that Kith runs keeps serving. The archive is not encrypted, and you can unpack it with `tar --zstd -xf FILE`. To list backups stored on peers, use `kith backups`.',
  examples: ['kith volumes:backup data -o data-monday.tar.zst', 'kith volumes:backup data --peer attic'],
  async run(context) {
    const { api, screen, args, flags } = context;
    const app = await context.app();
    const path = volumesPath(app, args.name);
    const label = `Backing up ${screen.paintErr.cyan(args.name)} of ${screen.app(app)}`;
    const file = flags.output;
    const keeper = flags.peer;
    if (keeper !== undefined) {
      if (file !== undefined) {
        throw new UsageError('Cannot write a backup to two places at once', 'Use either --output or --peer');
      }
      return screen.finalStep(
        label,
        (update) => whileTold(api, path, update, () => store(api, path, keeper)),
        ({ id, bytes, peer }) => `done, ${formatSize(bytes)} on ${peer.name}: ${id}`,
      );
    }
    const output = file ?? (await hideFromGit(context.world, `${args.name}.tar.zst`));
    await saveNewBackup(context, output, label, async (update) => {
      const archive = await whileTold(api, path, update, () =>
        api.stream(`${path}/backup`, { timeoutMs: COPY_MS }),
      );
      update('fetching');
      return archive;
    });
  },
});

function store(api: Client, path: VolumePath, peer: string): Promise<VolumeBackupResource> {
  return api.post(`${path}/backups`, { peer }, { timeoutMs: COPY_MS });
}
