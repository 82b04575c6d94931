import { lostVolumeText } from '../../src/ledger/volumes/lost-volume.ts';
import type { VolumeResource } from '../../src/api/volume.ts';
import { defineCommand } from '../lib/line/command.ts';
import { formatMount, paintVolumeState, readShares, volumesPath } from '../lib/volumes.ts';

export default defineCommand({
  ofApp: true,
  async run(context) {
    const { api, screen } = context;
    const app = await context.app();
    const volumes = await api.get<readonly VolumeResource[]>(volumesPath(app));
    if (screen.isJson) return screen.json(volumes);
    const shares = await readShares(api, app);
    if (volumes.length === 0) screen.line(`No volumes on ⬢ ${app}`);
    else
      screen.table(
        ['VOLUME', 'STATE', 'PEER', 'MOUNTED AT'],
        volumes.map((volume) => [
          volume.name,
          paintVolumeState(volume, screen.paint),
          `${volume.peer.name}${volume.follower ? `, follower on ${volume.follower.name}` : ''}`,
          formatMount(volume),
        ]),
      );
    if (shares.length > 0) {
      screen.line();
      screen.table(
        ['SHARED VOLUME', 'OF APP', 'WITH APP', 'MOUNTED AT'],
        shares.map(({ volume, app: user, type, path, read_only }) => [
          volume?.name ?? '(destroyed)',
          volume?.app.name ?? '',
          user.name,
          `${type}:${path}${read_only ? ' (read-only)' : ''}`,
        ]),
      );
    }
    for (const { name, peer } of volumes.filter(({ state }) => state === 'lost')) {
      const { found, hint } = lostVolumeText(app, name, peer.name);
      screen.warn(`${name} ${found}\n${hint}`);
    }
  },
});
