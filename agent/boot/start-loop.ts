import { dequal } from 'dequal';
import { PackedLine } from '../../src/monitoring/logs/packed-lines.ts';
import { startPeer, type AdoptedDyno } from '../../src/peer/create.ts';
import { now } from '../peer/clock.ts';
import { adoptedFrom } from '../peer/dyno-labels.ts';
import { keepInternalPorts } from '../peer/keep-internal-ports.ts';
import { routerPorts } from '../peer/router-for-dynos.ts';
import { dispatchMeshEvents } from '../peer/mesh-effects.ts';
import { streamOps } from '../peer/op-transfer.ts';
import { stopReuseOnStrayBytes } from '../peer/stop-reuse.ts';
import { describeRuntime } from './identity.ts';
import { saveLeases } from './keep-leases.ts';
import type { ListenPorts } from './past.ts';
import { openWebPorts, tallyHostPorts } from './network/web-ports.ts';
import type { AllServices } from './user-services.ts';
import { LeaseFiles } from '../peer/lease-files.ts';
import { needsGuard } from '../../src/lib/limits/needs-lease.ts';
import { verdictOf } from '../../src/hosts/membership/membership.ts';
import { isRehearsal } from '../../src/ledger/settings/standing.ts';
import { screenServers } from './screen-servers.ts';
import { expectDyno } from './dyno-trash.ts';

/** Starts the loop with what the last agent left running, and connects the sources of its events. */
export async function startLoop(parts: AsyncDisposableStack, agent: AllServices): Promise<void> {
  const { loop, store, mesh, own, blobs, runtime, router, logs, log } = agent;
  const ports: ListenPorts = {
    mesh: agent.meshPort,
    api: agent.apiPort,
    http: router.httpPort,
    https: router.httpsPort,
    proxy: router.proxyPort,
  };
  await store.append([], { ports });
  runtime.allowApi?.({ host: agent.routerHost, port: ports.api });
  const blockOutbound = (): void => runtime.blockOutbound?.(isRehearsal(agent.view()));
  blockOutbound();
  agent.chores.keep({
    name: "follow the cluster's standing",
    watch: () => [agent.view().standing],
    run: blockOutbound,
  });
  screenServers(agent);
  const adopted = await adoptDynos(agent);
  const held = await agent.floating.adopt();
  const identity = {
    ...loop.state.identity,
    ...describeRuntime(runtime),
    docker: agent.hostDocker.fact(),
    ...own.reach(ports),
    webPorts: openWebPorts(agent.view(), router),
    takesDefaultStack: runtime.takesDefaultStack === true,
  };
  parts.defer(() =>
    saveLeases(store, loop.state).catch((err: unknown) => log.warn({ err }, 'cannot save leases')),
  );
  parts.defer(() => loop.close());
  const { stopOrders } = router;
  loop.start(
    startPeer(
      loop.state,
      identity,
      { adopted, held, blobs: blobs.list(), stopOrders: stopOrders.all },
      now(),
    ),
  );
  stopOrders.onChange(() => loop.dispatch({ tag: 'stopOrders', orders: stopOrders.all }));
  replaceMistimed(agent, adopted);

  // Addresses come first, so that they are current before any other peer hears them.
  followAddresses(agent, ports);
  followPortTally(agent, ports);
  dispatchMeshEvents(loop, mesh, log);
  streamOps(loop, agent);
  blobs.onChange(() => loop.dispatch({ tag: 'blobs', held: blobs.list() }));
  const access = keepInternalPorts({ ...agent, routerPorts: () => routerPorts(agent.routerHost, router) });
  router.onWebPorts(access.wake);
  router.onPublished(access.wake);
  router.onActivity((apps) => loop.dispatch({ tag: 'activity', apps }));
  stopReuseOnStrayBytes(agent);
  router.onLostLogs((app, count) => logs.lose(app, count));
  router.onLog((line) =>
    logs.append(line instanceof PackedLine ? line : { ...line, source: 'heroku', process: 'router' }),
  );
}

/** Takes over all dynos that outlived the last agent. Returns the formation dynos, which the state machine manages. */
async function adoptDynos(agent: AllServices): Promise<readonly AdoptedDyno[]> {
  const { runtime, positions, dynos, unproven, releaseRunner, oneOffs } = agent;
  const found = await runtime.list((dyno) => positions.last(dyno));
  const adopted = found.flatMap((dyno) => adoptedFrom(dyno) ?? []);
  for (const { dyno, slot, exited } of adopted) dynos.know(dyno, slot, exited !== null);
  for (const { dyno, slot, exited, listening } of adopted)
    if (exited === null && ((slot.listens && !listening) || unproven.has(dyno))) dynos.watchStart(dyno, slot);
  for (const dyno of found) {
    agent.tails.adopt(dyno.dyno, dyno.exited !== null);
    releaseRunner.adopt(dyno);
    oneOffs.adopt(dyno);
  }
  for (const { dyno, slot, launchedAt } of adopted) expectDyno(agent.dynoTrash, dyno, slot, launchedAt ?? 0);
  agent.dynoTrash.noteListed(found.map(({ dyno }) => dyno));
  const leaseFiles = new LeaseFiles(agent.dir.leases);
  unproven.keepOnly(adopted.map(({ dyno }) => dyno));
  return adopted.map((each) => ({
    ...each,
    isUnproven: unproven.has(each.dyno),
    ...(needsGuard(each.slot) && { leasedUntil: leaseFiles.read(each.dyno) }),
  }));
}

/** A guard with another clock would let its dyno outlive the lease. */
function replaceMistimed({ dir, runtime, loop }: AllServices, adopted: readonly AdoptedDyno[]): void {
  const files = new LeaseFiles(dir.leases);
  const event = { tag: 'leaseEnding', why: "The guard of this dyno's lease reads another clock" } as const;
  for (const { dyno, slot } of adopted) {
    const hasOwnPids = runtime.kind === 'docker' && slot.format === 'slug';
    if (needsGuard(slot) && files.hasOtherClock(dyno, hasOwnPids))
      loop.dispatch({ tag: 'dyno', dyno, event });
  }
}

function followAddresses({ loop, mesh, own, router, view, chores }: AllServices, ports: ListenPorts): void {
  const tellWebPorts = (): void => {
    const webPorts = openWebPorts(view(), router);
    if (webPorts.join() !== loop.state.identity.webPorts?.join())
      loop.dispatch({ tag: 'addresses', reach: { ...own.reach(ports), webPorts } });
  };
  router.onWebPorts(tellWebPorts);
  loop.changes.listen(tellWebPorts);
  own.onChange(() => {
    loop.dispatch({ tag: 'addresses', reach: own.reach(ports) });
    mesh.moved();
  });
  own.look();
  own.repeat(chores, () =>
    view()
      .members.values()
      .some(
        ({ peer, state }) =>
          state === 'member' && peer !== mesh.self && verdictOf(loop.state.membership, peer) !== 'alive',
      ),
  );
  mesh.onConnected(() => own.look());
}

function followPortTally({ config, loop, own, router, view }: AllServices, ports: ListenPorts): void {
  let seen = view();
  const tell = (): void => {
    seen = view();
    const portTally = tallyHostPorts(config, loop.state, router);
    if (!dequal(portTally, loop.state.identity.portTally ?? { tried: 0, closed: 0 }))
      loop.dispatch({ tag: 'addresses', reach: { ...own.reach(ports), portTally } });
  };
  router.onWebPorts(tell);
  router.onPublished(tell);
  loop.changes.listen(() => {
    if (view() !== seen) tell();
  });
  tell();
}
