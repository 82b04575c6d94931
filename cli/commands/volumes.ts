import { lostVolumeText } from '../../src/ledger/volumes/lost-volume.ts';
import type { VolumeResource } from '../../src/api/data/volume.ts';
import { defineCommand } from '../lib/line/command.ts';
import { formatMount, formatShare, paintVolumeState, readShares, volumesPath } from '../lib/data/volumes.ts';
import { describeLiveCopy } from '../../src/api/survival/describe-live-copy.ts';
import { describeRestoreProgress } from '../../src/api/data/running-restore.ts';

export default defineCommand({
  ofApp: true,
  async run(context) {
    const { api, screen } = context;
    const app = await context.app();
    const volumes = await api.get(volumesPath(app));
    if (screen.isJson) return screen.json(volumes);
    const shares = await readShares(api, app);
    const hasCopies = volumes.some(({ live_copy: copy }) => copy !== undefined);
    if (volumes.length === 0) screen.line(`No volumes on ⬢ ${app}`);
    else
      screen.table(
        ['VOLUME', 'STATE', 'PEER', 'MOUNTED AT', ...(hasCopies ? ['LIVE COPY', 'FAILOVER'] : [])],
        volumes.map((volume) => [
          volume.name,
          paintVolumeState(volume, screen.paint),
          `${volume.peer.name}${volume.follower ? `, follower on ${volume.follower.name}` : ''}`,
          formatMount(volume),
          ...(hasCopies ? copyCells(volume) : []),
        ]),
      );
    if (shares.length > 0) {
      screen.line();
      screen.table(
        ['SHARED VOLUME', 'OF APP', 'WITH APP', 'MOUNTED AT'],
        shares.map((share) => [
          share.volume?.name ?? '(destroyed)',
          share.volume?.app.name ?? '',
          share.app.name,
          formatShare(share),
        ]),
      );
    }
    const awaited = volumes.filter((volume) => volume.awaits_restore === true);
    const restores = awaited.length === 0 ? [] : await api.get('/kith/running-restores');
    if (awaited.length > 0)
      screen.warn(
        `⬢ ${app} starts once the restore of the cluster has brought back all its data. ${restores.length === 0 ? 'Nothing is being fetched now. See `kith doctor`' : `Now fetching ${restores.map(describeRestoreProgress).join('; ')}`}`,
      );
    for (const { name, live_copy: copy } of volumes)
      if (copy?.problem != null) screen.warn(`Cannot copy ${name} now: ${copy.problem}`);
    for (const { name, peer, live_copy: copy } of volumes.filter(({ state }) => state === 'lost')) {
      const { found, hint } = lostVolumeText(app, name, peer.name, copy?.peer?.name);
      screen.warn(`${name} ${found}\n${hint}`);
    }
  },
});

function copyCells({ live_copy: copy }: VolumeResource): readonly string[] {
  if (copy === undefined) return ['', ''];
  return [describeLiveCopy(copy), copy.why_no_failover === null ? copy.failover : 'auto, not now'];
}
