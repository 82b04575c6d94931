import { scriptsVersion } from '../../outside/server-scripts.ts';
import { watchedServers } from '../../src/api/servers/watched-servers.ts';
import type { Servers } from '../../src/interfaces/servers.ts';
import type { StepSight } from '../../src/hosts/upgrades/step-types.ts';
import { BUILD } from './own-build.ts';
import { passphraseComparer, type PlannerParts } from './policy-planner.ts';

export type SightParts = PlannerParts & {
  readonly servers: Pick<Servers, 'scripts'>;
  readonly config?: Pick<StepSight, 'foundsWithPolicy'>;
  readonly dataSizes?: Pick<StepSight, 'volumeBytes'>;
};

export async function stepSight({
  localPeer,
  addons,
  config,
  dataSizes,
  servers: { scripts },
}: SightParts): Promise<StepSight> {
  const [view, peers] = [localPeer.view(), localPeer.peers()];
  const servers = await Promise.all(
    watchedServers(view, peers, addons).map(async (server) => ({
      ...server,
      scripts: await scripts.read(server),
      shipped: await scriptsVersion(server.engine),
    })),
  );
  return {
    view,
    peers,
    servers,
    volumeBytes: dataSizes?.volumeBytes,
    isSamePassphrase: passphraseComparer(localPeer),
    build: BUILD,
    foundsWithPolicy: config?.foundsWithPolicy,
    now: Date.now(),
  };
}
