import { replicates } from '../../../lib/databases/engines.ts';
import { ownedVolumes } from '../../../api/data/volume.ts';
import { peerRef } from '../../../api/peer-names.ts';
import { serverCommand } from '../../../api/servers/engines.ts';
import { clientsOf } from '../../../api/servers/watched-servers.ts';
import { writerOf } from '../../../ledger/volumes/holders.ts';
import { homeOf, isAway } from '../../../ledger/volumes/home-of.ts';
import { returnWaitMs, whyAway, whyHomeUnfit, type HomeSight } from '../../../data/volumes/why-away.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';
import type { OwnSight } from '../sight.ts';

export function awayProblems({
  view,
  statuses,
  servers,
}: Pick<OwnSight, 'view' | 'statuses' | 'servers'>): readonly Problem[] {
  const sight: HomeSight = { view, peers: statuses, clientsOf: (id) => clientsOf(view, servers, id) };
  return ownedVolumes(view).flatMap((owned) => {
    const { app, volume } = owned;
    if (!isAway(view, volume)) return [];
    const [at, home] = [peerRef(view, writerOf(volume)).name, peerRef(view, homeOf(view, volume)).name];
    const server = servers.find((each) => each.volume.id === volume.id && replicates(each.engine));
    const minutes = returnWaitMs(view, owned) / 60_000;
    const why =
      minutes > 1 && whyHomeUnfit(view, statuses, owned) === null
        ? `after repeated failures, "${home}" must stay healthy for ${minutes} minutes`
        : (whyAway(sight, owned) ??
          `it waits until "${home}" has been healthy for a minute and no backup runs`);
    const [data, command] = server
      ? [`The primary of "${app.name}"`, `${serverCommand(server.status, 'switch')} --peer ${at}`]
      : [
          `The volume "${volume.name}" of "${app.name}"`,
          `kith volumes:move ${volume.name} ${at} -a ${app.name}`,
        ];
    return {
      ...problem('data_away', { app: app.name, data, at, home, why, command }),
      awaits: [homeOf(view, volume)],
    };
  });
}
