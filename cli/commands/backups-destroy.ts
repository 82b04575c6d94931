import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';
import { COPY_MS } from '../lib/data/volumes.ts';
import { findAnyCopy } from '../lib/data/other-copies.ts';
import { deletionOf } from '../../src/api/data/copy-deletion.ts';

export default defineCommand({
  args: { backup: { is: 'required', summary: 'id from `kith backups`' } },
  flags: { confirm: confirmFlag('BACKUP', 'backup id, to confirm') },
  async run({ api, screen, args, flags, world }) {
    const backup = await findAnyCopy(api, args.backup);
    const { path, warning } = deletionOf(backup);
    await confirm(world, [args.backup, backup.id], flags.confirm, warning);
    await screen.progress(`Deleting ${backup.id}`, () => api.delete(path, undefined, { timeoutMs: COPY_MS }));
    if (screen.isJson) screen.json(backup);
  },
});
