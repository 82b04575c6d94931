import { PASSPHRASE_HELP, passphraseHeaders, readNewPassphrase, saveBackup } from '../lib/data/backups.ts';
import { hideFromGit } from '../lib/deploys/hide-from-git.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  args: { file: { is: 'optional', sameAs: 'output', summary: 'the same as --output' } },
  flags: {
    output: { short: 'o', value: 'FILE', summary: 'file to write (default: kith-cluster-DATE.tar.age)' },
    partial: { kind: 'boolean', summary: 'leave out data that is not reachable' },
  },
  details: `The file has all apps with their config, releases, domains and volumes, including the database servers that Kith runs, which keep serving. Other dynos that mount a volume stop while it is packed. ${PASSPHRASE_HELP} Without it, nobody can open the file.`,
  examples: ['kith cluster:backup', 'kith cluster:backup -o home.tar.age'],
  async run(context) {
    const { args, flags, world } = context;
    const file =
      flags.output ??
      args.file ??
      (await hideFromGit(world, `kith-cluster-${new Date(world.now()).toISOString().slice(0, 10)}.tar.age`));
    const headers = passphraseHeaders(await readNewPassphrase(world));
    await saveBackup(context, `/kith/cluster/backup?partial=${flags.partial}`, file, { headers });
  },
});
