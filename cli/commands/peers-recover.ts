import { describeHostRecovery } from '../../src/api/hosts/describe-removal.ts';
import { COPY_MS, whileRestoring } from '../lib/data/volumes.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';
import { peerPath } from '../lib/hosts/peers.ts';
import { FORCE_FLAG, sayEvidence } from '../lib/hosts/say-evidence.ts';
import { consentOf } from '../../src/api/hosts/evidence.ts';

export default defineCommand({
  args: { host: { is: 'required', summary: 'name or id of the silent peer' } },
  flags: { confirm: confirmFlag('NAME', 'name of the peer, to confirm'), force: FORCE_FLAG },
  details:
    "Continues all of the host's volumes and databases from their live copies and followers, without the usual wait. If the host's router still answers, Kith first stops the apps there. Otherwise, make sure that the host is really off. Writes that the copies lack will be missing. The peer stays a member, and keeps those writes aside when it returns. No backup is used: the command recovers what it can, names the rest, and then fails. You can repeat it.",
  examples: ['kith peers:recover attic'],
  async run({ api, screen, args, flags, world }) {
    const { id, name } = await api.get(peerPath(args.host));
    const path = `/kith/peers/${id}/recover` as const;
    const { warnings } = await api.get(path);
    await sayEvidence({ api, screen }, `/kith/peers/${id}/evidence?step=takeover`);
    for (const warning of warnings) screen.warn(warning);
    await confirm(world, name, flags.confirm, describeHostRecovery(name));
    const recovery = await screen.progress(`Asking the copies to take over from ${name}`, (update) =>
      whileRestoring(api, null, update, () => api.post(path, consentOf(flags.force), { timeoutMs: COPY_MS })),
    );
    const { notes, failures } = recovery;
    if (screen.isJson) screen.json(recovery);
    else for (const note of notes) screen.line(note);
    for (const { message, hint } of failures) screen.warn(`${message}. ${hint}`);
    if (failures.length > 0)
      throw new CliError(
        `Not recovered: ${failures.map(({ app, volume }) => `${volume} of ${app}`).join(', ')}`,
      );
    screen.note(`No data waits for ${name} now. It is still a member`);
  },
});
