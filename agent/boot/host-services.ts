import { join } from 'node:path';
import type { Logs } from '../../src/interfaces/logs.ts';
import type { RouterHandle } from '../../src/interfaces/router.ts';
import type { Runtime } from '../../src/interfaces/runtime.ts';
import { isLoopback } from '../../src/place.ts';
import { ROUTER_PORT_ABOVE } from './config/advertise.ts';
import { HelperHolder } from '../network/address-holder/helper-holder.ts';
import { NetworkHelper } from '../network/lib/network-helper/client.ts';
import { LocalNames } from '../network/local-names/local-names.ts';
import { openLogs } from '../monitoring/logs/logs.ts';
import { OutputPositions } from '../peer/output-positions.ts';
import { listenAddress } from '../peer/router-for-dynos.ts';
import { openFolders, type FolderServices } from './host-folders.ts';
import { closeDynoPorts } from '../network/published-ports/close-dyno-ports.ts';
import { ForwardKeeper } from '../network/published-ports/forward-keeper.ts';
import { openRouter } from '../network/router/agent-side/handle.ts';
import { openRuntime } from '../dynos/runtimes/choose.ts';
import { waitingRuntime } from '../dynos/runtimes/waiting-runtime.ts';
import { openBlobs, type BlobStore } from '../hosts/blobs/blob-store.ts';
import type { StackKeeper } from '../deploys/stack/stack-keeper.ts';
import type { AgentContext } from './context.ts';
import { feedRoutes, type RouteFeed } from './network/feed-routes.ts';
import { openFloating, type Floating } from './network/floating-addresses.ts';
import { replaceDamagedOrders } from './replace-damaged-orders.ts';
import { prepareStack } from './stacks/prepare-stack.ts';
import { openHostStacks, type HostStacks } from './stacks/host-stacks.ts';
import { openHostDocker, type HostDocker } from './stacks/host-docker.ts';
import { blobSurroundings } from '../peer/blob-surroundings.ts';
import { logRetentionMs } from '../../src/ledger/log-retention/retention.ts';
import { mustBeComplete } from '../hosts/store/damage-notes.ts';

/** The parts that use this host: its disk, its runtime for dynos, and its HTTP ports. */
export type HostServices = RouteFeed & {
  readonly blobs: BlobStore;
  readonly stack: StackKeeper;
  readonly stacks: HostStacks;
  readonly runtime: Runtime;
  readonly hostDocker: HostDocker;
  readonly router: RouterHandle;
  readonly forwards: ForwardKeeper;
  readonly floating: Floating;
  readonly hostFolders: FolderServices;
  readonly localNames: LocalNames;
  /** The address that the router listens on. */
  readonly routerHost: string;
  readonly logs: Logs;
  /** How far the output of each dyno was read. */
  readonly positions: OutputPositions;
};

export async function openHostServices(
  parts: AsyncDisposableStack,
  context: AgentContext,
): Promise<HostServices> {
  const { config, dir, log } = context;
  const { stackImage, dynoDiskMiB } = config;
  const surroundings = blobSurroundings(context.loop, context.when);
  const blobs = parts.use(
    await openBlobs({ ...context, dir: dir.blobs, surroundings, log: log.child({ component: 'blobs' }) }),
  );
  const stacks = await openHostStacks(parts, context, blobs);
  // Nothing looks at a folder before the runtime is open.
  const hostFolders = await openFolders(
    parts,
    context,
    stacks.image,
    (): boolean => runtime.kind === 'docker',
  );
  const whyWaiting = await prepareStack(context, stacks);
  const runtimeLog = log.child({ component: 'runtime' });
  const networkHelper = parts.use(new NetworkHelper(dir.path));
  const routerHost = await listenAddress(config.host);
  // A host that names its home must learn that it lacks the right. An agent on loopback starts no helper unasked.
  const closesPorts =
    config.home != null || networkHelper.isInstalled || (networkHelper.canStart && !isLoopback(routerHost));
  let dockerFailure: unknown = null;
  const runtime = parts.use(
    whyWaiting !== null
      ? waitingRuntime(whyWaiting)
      : await openRuntime(config.runtime, {
          dir: dir.path,
          log: runtimeLog,
          setbacks: context.setbacks,
          stackImage: stacks.image,
          slugImage: stackImage,
          dynoDiskMiB,
          // `openHostStacks` has waited.
          engineWaitMs: 0,
          folders: hostFolders.watch,
          startOver: () => context.startOver('stay'),
          ...(closesPorts && { closePorts: closeDynoPorts(networkHelper, context.chores) }),
          mendStack: async () =>
            (await import('./stacks/mend-stack.ts')).mendStack(context, stacks.base, blobs),
          onFallback: (cause) => {
            dockerFailure = cause;
          },
        }),
  );
  const hostDocker = await openHostDocker(context, runtime.kind, dockerFailure, stacks);
  const router = parts.use(await openConfiguredRouter(context));
  await replaceDamagedOrders({
    dataDir: dir.path,
    self: context.mesh.self,
    view: context.view(),
    orders: router.stopOrders,
    log,
  });
  const addressHolder = parts.use(
    new HelperHolder(networkHelper, { host: config.host, port: router.httpPort }),
  );
  const floating = openFloating(context, router, addressHolder);
  const localNames = parts.use(new LocalNames(context));
  const sharesNetwork = runtime.groups === undefined;
  const wantsShortcuts = !isLoopback(routerHost);
  const forwards = parts.use(
    new ForwardKeeper({
      ...context,
      helper: networkHelper,
      router,
      sharesNetwork,
      wantsShortcuts,
      admitted: async (sources, ports) =>
        (await import('../network/router/gate/admitted-blocks.ts')).blocksByPort(sources, ports),
    }),
  );
  const routeFeed = feedRoutes(context, router, runtime, routerHost, forwards);
  const logs = parts.use(await openHostLogs(context));
  // Dispose of the router handle before the logs, so that its last lines are stored. Disposing twice is harmless.
  parts.use(router);
  const positions = parts.use(new OutputPositions(join(dir.path, 'output-positions.json'), log));
  return {
    blobs,
    stack: stacks.stack,
    stacks,
    runtime,
    hostDocker,
    router,
    routerHost,
    ...routeFeed,
    forwards,
    floating,
    hostFolders,
    localNames,
    logs,
    positions,
  };
}

function openConfiguredRouter({ config, dir, past, setbacks, log }: AgentContext): Promise<RouterHandle> {
  const movablePorts: number[] = [];
  const choose = (wanted: number, last: number | null | undefined): number => {
    if (wanted !== 0 || last === null || last === undefined) return wanted;
    movablePorts.push(last);
    return last;
  };
  return openRouter({
    dir: dir.path,
    host: config.host,
    port: choose(config.http, past.ports.http),
    httpsPort: config.https === null ? null : choose(config.https, past.ports.https),
    proxyHost: config.host,
    proxyPort: choose(config.mesh === 0 ? 0 : config.mesh + ROUTER_PORT_ABOVE, past.ports.proxy),
    movablePorts,
    trustProxy: config.trustProxy,
    processes: config.routerProcesses,
    setbacks,
    log: log.child({ component: 'router' }),
  });
}

async function openHostLogs(context: AgentContext): Promise<Logs> {
  return openLogs({
    ...context,
    dir: context.dir.logs,
    members: context.others,
    log: context.log.child({ component: 'logs' }),
    now: Date.now,
    retentionMs: () => logRetentionMs(context.view()),
    isDestroyed: (app) => context.view().apps.get(app)?.destroyed === true,
    mustKnowRetention: () => mustBeComplete(context.dir.store),
  });
}
