import { join } from 'node:path';
import { localHost } from './config/addresses.ts';
import { serve } from '../lib/peer-service/serve.ts';
import { openRelaySocket } from '../hosts/mesh/relay-socket.ts';
import { serveInside } from '../dynos/one-offs/remote-inside.ts';
import { serveOneOffs, stopOneOffService } from '../dynos/one-offs/remote-one-offs.ts';
import { serveExaminations } from '../peer/examination-calls.ts';
import { standingHandler } from '../peer/standing.ts';
import { serveUpkeep } from '../peer/upkeep-calls.ts';
import { serveUsage } from '../peer/usage-calls.ts';
import { admit } from './joining/admit.ts';
import type { AllServices } from './user-services.ts';

/** Offers other peers the services that need a running loop. */
export async function servePeers(parts: AsyncDisposableStack, agent: AllServices): Promise<void> {
  const { config, dir, mesh, localPeer, tasks, log } = agent;
  serveOneOffs(mesh, (request) => localPeer.runForPeer(request));
  serve(mesh, stopOneOffService, ({ app, name }) => agent.oneOffs.stopNamed(app, name));
  serveInside(mesh, agent.inside);
  agent.neighbours.serve();
  agent.jobs.serve();
  agent.floating.checker.serve();
  agent.hostFolders.serve(localPeer);
  serveUsage(mesh, agent.usage);
  serveExaminations(mesh, agent.examine);
  serveUpkeep(mesh, {
    // The drain goes on after this wait has run out.
    beginDrain: (on) =>
      tasks.run('drain', () =>
        localPeer
          .drain(localPeer.self, on)
          .catch((err: unknown) => agent.log.warn({ err }, 'not drained yet')),
      ),
    collect: () => agent.collector.collect(),
  });
  agent.space.serve();
  agent.oldHosts.start();
  agent.volumes.serve();
  agent.replicas.serve();
  agent.mirrors.serve();
  agent.mirrorEngine.serve();
  agent.backups.serve();
  agent.histories.serve();
  agent.keptData.serve();
  agent.fileBrowser.serve();
  agent.imageServers.serve();
  parts.use(
    await openRelaySocket({
      path: join(dir.path, 'router', 'relay.sock'),
      mesh,
      router: { host: localHost(config.host), port: agent.router.proxyPort },
      tasks,
      log: log.child({ component: 'relay' }),
    }),
  );
  mesh.onJoin((request) => admit(request, agent));
  mesh.onStanding(standingHandler(agent.loop, agent.store));
}
