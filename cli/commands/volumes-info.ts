import { defineCommand } from '../lib/line/command.ts';
import { formatMoment } from '../lib/print/time.ts';
import { formatMount, formatShare, paintVolumeState, readShares, volumesPath } from '../lib/data/volumes.ts';
import { liveCopyFacts } from '../lib/data/live-copies.ts';
import { verificationFacts } from '../lib/data/verification.ts';
import { formatSize } from '../../src/lib/text/format-size.ts';

export default defineCommand({
  ofApp: true,
  args: { name: { is: 'required', summary: 'name or id' } },
  async run(context) {
    const { api, screen, args, world } = context;
    const volume = await api.get(volumesPath(await context.app(), args.name));
    if (screen.isJson) return screen.json(volume);
    const shares = (await readShares(api, volume.app.name))
      .filter((share) => share.volume?.id === volume.id)
      .map((share) => `${formatShare(share)} of ${share.app.name}`);
    const doing = volume.doing === null ? '' : ` (${volume.doing})`;
    screen.heading(volume.name);
    screen.line();
    screen.facts({
      Id: volume.id,
      State: `${paintVolumeState(volume, screen.paint)}${doing}`,
      Peer: volume.peer.name,
      Home: volume.home?.name,
      Follower: volume.follower?.name,
      ...liveCopyFacts(volume),
      ...verificationFacts(volume, world.now()),
      Settings: volume.warn === false ? 'warn=off' : undefined,
      'Mounted at': formatMount(volume) || undefined,
      'Shared at': shares.join(', ') || undefined,
      Size: volume.bytes === null ? undefined : formatSize(volume.bytes),
      Created: formatMoment(volume.created_at, world.now()),
    });
  },
});
