import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { restartedAsMember } from '../lib/join-cluster.ts';
import { PASSPHRASE_HELP, passphraseHeaders, readPassphrase } from '../lib/data/backups.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { COPY_MS } from '../lib/data/volumes.ts';
import { copyInsteadOfFile, wrongCopy } from '../lib/data/copies.ts';

export default defineCommand({
  args: { file: { is: 'required', summary: 'backup of a cluster' } },
  details: `Run this on a new host while its agent is running. The agent must not have any apps or peers yet. It becomes the only host of the restored cluster. A damaged file or a wrong passphrase changes nothing. ${PASSPHRASE_HELP}`,
  examples: ['kith cluster:restore home.tar.age'],
  async run({ api, screen, args, world }) {
    const path = resolve(world.cwd, args.file);
    const found = await stat(path).catch(async (error: unknown) => {
      throw wrongCopy(await copyInsteadOfFile(api, args.file, path, error), 'a file');
    });
    if (!found.isFile())
      throw new UsageError(`"${path}" is not a file`, 'Name one kith-cluster-….tar.age file');
    const headers = passphraseHeaders(await readPassphrase(world));
    const upload = { source: () => createReadStream(path), bytes: found.size };
    const recovery = await screen.progress('Restoring the cluster', async () => {
      const left = await api.get('/kith/cluster');
      const done = await api.putBytes('/kith/cluster/backup', {
        headers,
        upload,
        timeoutMs: COPY_MS,
      });
      await restartedAsMember(api, world, left);
      return done;
    });
    if (screen.isJson) return screen.json(recovery);
    for (const note of recovery.notes) screen.line(note);
  },
});
