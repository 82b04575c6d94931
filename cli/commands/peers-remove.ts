import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { PEER_AS_FLAG } from '../lib/line/specs.ts';
import { confirm } from '../lib/line/confirm.ts';
import { peerPath } from '../lib/hosts/peers.ts';
import { describeLostCopies, describeRemoval } from '../../src/api/hosts/describe-removal.ts';
import { showAccessChange } from '../lib/hosts/issued.ts';
import { removeStolen } from '../lib/hosts/stolen/remove-stolen.ts';
import { verified } from '../lib/data/verification.ts';
import { messageOf } from '../../src/errors.ts';
import { sayEvidence } from '../lib/hosts/say-evidence.ts';

export default defineCommand({
  args: { peer: { is: 'required', summary: 'name or id' } },
  flags: {
    peer: PEER_AS_FLAG,
    confirm: confirmFlag('NAME', 'peer name, to confirm'),
    force: {
      kind: 'boolean',
      summary: 'remove the peer even if its volumes will be lost, or this host sees no majority',
    },
    stolen: { kind: 'boolean', summary: 'also end all access that its disk gives, and replace its secrets' },
  },
  details:
    'All peers disconnect from the removed peer immediately, and the key that encrypts new config vars is rotated. The token on its disk and its open invites end, and the command lists what still works. Removing a peer that has volumes requires --force and loses them, so move them first, or use `kith peers:replace` if the host is dead. Backups on the host are lost, and the command first names them. A volume that has just left the host is first verified against its old files, unless you pass --force. A follower is built again elsewhere. To take a host out of service temporarily, use `kith peers:drain`. If someone else may have its disk, use --stolen, which also recovers its volumes. You can repeat that, and use it after a removal.',
  examples: ['kith peers:remove attic', 'kith peers:remove attic --stolen'],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    if (flags.stolen) return removeStolen(context, { peer: args.peer, force: flags.force }, flags.confirm);
    const peer = await api.get(peerPath(args.peer));
    const what = describeRemoval(peer.name, flags.force ? peer.volumes : []);
    await sayEvidence(context, `/kith/peers/${peer.id}/evidence?step=removal`);
    for (const loss of describeLostCopies(peer)) screen.warn(loss);
    for (const { app, name } of peer.volumes.filter(
      ({ live_copy }) => flags.force && live_copy !== undefined,
    ))
      screen.warn(
        `To continue with the live copy of ${name} afterwards, run \`kith volumes:recover ${name} -a ${app}\``,
      );
    await confirm(world, peer.name, flags.confirm, what);
    // The host has the files from before a move, which are the last chance to mend the volume.
    for (const { app, name, is_unverified: isUnverified } of flags.force ? [] : (peer.live_copies ?? []))
      if (isUnverified === true)
        await verified(context, app, name).catch((error: unknown) => screen.warn(messageOf(error)));
    const removed = await screen.progress(`Removing ${peer.name}`, () =>
      api.delete(peerPath(peer.id), flags.force ? { force: true } : undefined),
    );
    if (removed.warning !== undefined) screen.warn(removed.warning);
    showAccessChange(screen, removed.access, { kind: 'peer', name: peer.name });
    if (screen.isJson) screen.json(removed);
  },
});
