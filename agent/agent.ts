import type { Logger } from 'pino';
import type { PeerId } from '../src/ids.ts';
import { PlatformError } from '../src/errors.ts';
import { isOutdatedError, whyOutdated } from '../src/peer/dynos/outdated-part.ts';
import { formatPlace } from '../src/place.ts';
import { startBackground } from './boot/background.ts';
import { openContext, type AgentContext, type CloseMode } from './boot/context.ts';
import { registerDutyWorkers } from './boot/duty-workers.ts';
import { openDynoServices, type DynoServices } from './boot/dyno-services.ts';
import { ensureToken, foundCluster } from './boot/found.ts';
import { openHostServices, type HostServices } from './boot/host-services.ts';
import { startMonitoring, type Monitoring } from './boot/monitoring.ts';
import { servePeers } from './boot/serve-peers.ts';
import { openSites } from './boot/sites.ts';
import { startLoop } from './boot/start-loop.ts';
import { openUserServices } from './boot/user-services.ts';
import type { AgentConfig } from './boot/config/config.ts';
import { idleAgentSettings } from './boot/config/idle-agent-settings.ts';
import { endSpawned } from './lib/processes/side-process.ts';
import { handOver, untilExcused } from './peer/hand-over.ts';
import { isRemoved } from '../src/peer/membership-part.ts';
import { isSiteInvite, parseSiteInvite } from '../src/sites/link/invite-token.ts';
import { carryLinks } from './boot/carry-links.ts';
import { decideFreshStart, readFreshStart } from './boot/joining/fresh-start.ts';
import { takeInviteAtStart } from './boot/joining/take-invite.ts';

const ROUTER_SHUTDOWN_MS = 5_000;
/** The next start copies the data of ended dynos that takes longer. */
const DYNO_DATA_MS = 15_000;

/** The JSON line that the agent prints on stdout when it is ready. */
export type Ready = {
  readonly ready: true;
  readonly peer: PeerId;
  readonly name: string;
  readonly api: string;
  readonly http: string;
  /** Where apps are served over TLS. This is the port of `http` unless the settings name another. */
  readonly https: string;
  readonly mesh: readonly string[];
  readonly runtime: string;
  readonly isolation: string;
};

export type Agent = {
  readonly ready: Ready;
  /** How many hosts the cluster had at the start. */
  readonly hosts: number;
  /**
   * Resolves when the agent must restart, for example after joining a cluster. Close it in the given mode and reopen
   * it.
   */
  readonly rejoin: Promise<CloseMode>;
  close(how: CloseMode): Promise<void>;
};

/**
 * Starts a peer. The loop comes first, with the stored state, but does not run yet. Each stage then registers the effects
 * that it performs with the loop, and adds what it opens to `parts`, which closes in reverse order.
 */
export async function openAgent(
  config: AgentConfig,
  log: Logger,
  stopping: AbortSignal = new AbortController().signal,
): Promise<Agent> {
  // A start that fails before dynos can run leaves no keeper and no router behind.
  using unstarted = new DisposableStack();
  unstarted.defer(endSpawned);
  await using parts = new AsyncDisposableStack();
  const closing = new AbortController();
  const { promise: rejoin, resolve: startOver } = Promise.withResolvers<CloseMode>();

  // A site's box first starts as a cluster by itself, which needs no uplink. A damaged invite must fail before that.
  const siteInvite = isSiteInvite(config.join) ? config.join : null;
  if (siteInvite !== null) parseSiteInvite(siteInvite);
  const context = await openContext(parts, {
    config: siteInvite === null ? config : { ...config, join: null },
    log,
    closing: closing.signal,
    stopping,
    startOver,
  });
  const withHost = { ...context, ...(await openHostServices(parts, context)) };
  const withDynos = { ...withHost, ...(await openDynoServices(parts, withHost)) };
  const agent = { ...withDynos, ...(await openUserServices(parts, withDynos)) };
  openSites(parts, agent);
  registerDutyWorkers(parts, agent);

  await startLoop(parts, agent);
  unstarted.move();

  await servePeers(parts, agent);
  if (agent.isFounder)
    await foundCluster(agent.localPeer, agent.keys, config, readFreshStart(agent.dir)?.kept);
  await ensureTokenSoon(agent);
  const { takesFreshKeys } = await takeInviteAtStart(agent, config.join);
  if (!takesFreshKeys) await carryLinks(agent);
  await startBackground(agent);
  parts.use(await agent.outages.start());
  startMonitoring(parts, agent);
  await agent.reconnected;
  // A new host has just written its token.
  await agent.neighbours.share('all');

  for (const note of idleAgentSettings(config, agent.runtime.kind, agent.loop.state.identity.cluster))
    log.warn(note);

  const opened = parts.move();
  const running: Agent = {
    ready: describeReady(agent),
    hosts: [...agent.view().members.values()].filter(({ state }) => state === 'member').length,
    rejoin,
    async close(how) {
      await agent.builds.endWaits();
      agent.releaseRunner.close();
      agent.loop.dispatch({ tag: 'closing', why: how === 'leave' ? 'shutdown' : 'restart' });
      await (how === 'leave' ? leave(agent) : untilExcused(agent.localPeer, agent.loop));
      if (how === 'switch') await agent.floating.handOver();
      await agent.recorder.finish();
      closing.abort();
      await opened.disposeAsync();
      await agent.chores.settled();
      await agent.tasks.settled();
      if (how === 'leave') decideFreshStart(agent.dir, agent.view());
    },
  };
  if (!takesFreshKeys) return running;
  await running.close('leave');
  return await openAgent({ ...config, join: null }, log, stopping);
}

/** A peer that was removed, or whose view is outdated, cannot write. That must not fail its start. */
async function ensureTokenSoon(agent: AgentContext & DynoServices): Promise<void> {
  const { localPeer, dir, config, loop, chores } = agent;
  try {
    await ensureToken(localPeer, dir.token, config.name);
  } catch (error) {
    const isOutdated = error instanceof PlatformError && isOutdatedError(error.toRecord());
    if (!isOutdated && !isRemoved(loop.state)) throw error;
    const canWrite = (): boolean => whyOutdated(loop.state) === null && !isRemoved(loop.state);
    let isRegistered = false;
    const isDue = (): boolean => !isRegistered && canWrite();
    chores.keep({
      name: 'register the token',
      watch: () => [isDue()],
      isDue,
      run: () => ensureToken(localPeer, dir.token, config.name).then(() => (isRegistered = true)),
    });
  }
}

function describeReady({ config, loop, mesh, own, router, runtime }: AgentContext & HostServices): Ready {
  const { addrs } = loop.state.identity;
  return {
    ready: true,
    peer: mesh.self,
    name: config.name,
    api: `http://${addrs.api}`,
    http: `http://${addrs.http}`,
    https: `https://${formatPlace({ host: own.main, port: router.httpsPort ?? router.httpPort })}`,
    mesh: mesh.addrs().map((addr) => `${addr}/p2p/${mesh.self}`),
    runtime: runtime.kind,
    isolation: runtime.isolation,
  };
}

async function leave(
  agent: AgentContext & HostServices & DynoServices & Pick<Monitoring, 'recorder'>,
): Promise<void> {
  const { localPeer, loop, oneOffs, router, runtime, log } = agent;
  oneOffs.volumeUsers.giveWay();
  await handOver(localPeer, loop, log);
  await agent.localNames.leave();
  await oneOffs.shutdown();
  await agent.floating.handOver();
  await untilExcused(localPeer, loop);
  await agent.recorder.finish();
  loop.dispatch({ tag: 'leave' });
  // The goodbye reaches the other peers while the router finishes its requests.
  await router.shutdown(ROUTER_SHUTDOWN_MS);
  await agent.dynoTrash.untilDone(DYNO_DATA_MS);
  await runtime.shutdown();
}
