import { mkdir, realpath } from 'node:fs/promises';
import type { Logger } from 'pino';
import { PlatformError } from '../../../../src/errors.ts';
import { connectEngine, isAway, statusOf, within, type Engine } from '../../../lib/docker/engine.ts';
import { cannotRunDynos, factsOf, remapsUsers } from './engine-facts.ts';
import { guardBridge } from './networks/firewall.ts';
import { DockerGroups } from './networks/docker-groups.ts';
import { HostsFiles } from './networks/hosts-files.ts';
import type { HostFolders } from '../../../../src/interfaces/host-folders.ts';
import { isolationOf, type Isolation } from './isolation.ts';
import { LABEL, ownFilter, peerHash } from './labels.ts';
import { Toolbox } from '../../../lib/docker/toolbox.ts';
import { LaunchFiles } from './launch-files.ts';
import { openNetwork, type DynoNetwork } from './networks/network.ts';
import { PortGate } from './networks/port-gate.ts';
import { FlowLookups } from './networks/flow-lookups.ts';
import { Removals } from './removals.ts';
import { HostAccess } from './host-access/host-access.ts';
import { SideEffects } from './side-effects/side-effects.ts';
import type { HostHelper } from './host-script.ts';
import type { Setbacks } from '../../../../src/interfaces/setbacks.ts';
import { Chores } from '../../../lib/chores/chores.ts';
import { Tasks } from '../../../lib/waiting/tasks.ts';

export type DockerRuntimeOptions = {
  /** The peer's data directory. */
  readonly dir: string;
  readonly log: Logger;
  readonly setbacks?: Setbacks;
  /** Base image for containers. On a new host, it may suit only helpers at first (src/deploys/stack/plan-helpers.ts). */
  readonly stackImage: string;
  /** The image for slugs that include no stack, if the Engine has it. Otherwise they run on `stackImage`. */
  readonly slugImage?: string;
  /** `unix://…`. Defaults to DOCKER_HOST, then to the standard socket. */
  readonly host?: string;
  /** Name of the network shared by all peers that use the Engine. */
  readonly network?: string;
  /** Pass false to check the Engine with a trial container first. Defaults to true. */
  readonly isTried?: boolean;
  /** Disk limit per dyno, if the Engine can enforce one. 0 or absent means unlimited. */
  readonly dynoDiskMiB?: number;
  readonly folders?: HostFolders;
  /** Restarts the agent, and leaves the dynos running. */
  readonly startOver?: () => void;
};

/** Dependencies shared across the Docker runtime. */
export type DockerParts = {
  readonly engine: Engine;
  /** The peer's data directory. */
  readonly dir: string;
  /** Identifies this peer in the Engine; see `peerHash`. */
  readonly peer: string;
  readonly stackImage: string;
  readonly slugImage?: string | undefined;
  readonly toolbox: Toolbox;
  readonly helper: HostHelper;
  readonly network: DynoNetwork;
  readonly sideEffects: SideEffects;
  readonly portGate: PortGate;
  readonly groups: DockerGroups;
  readonly hostAccess: HostAccess;
  readonly isolation: Isolation;
  readonly files: LaunchFiles;
  readonly removals: Removals;
  readonly folders?: HostFolders | undefined;
  readonly startOver?: (() => void) | undefined;
  readonly tasks: Tasks;
  readonly chores: Chores;
  /** Ends the chores, watches and helpers. A runtime that fails its trial closes long before the agent. */
  readonly closing: AbortSignal;
  readonly close: () => void;
  readonly log: Logger;
};

const ASK_MS_MAX = 15_000;

/** Connects to the Engine, checks for the stack image, and sets up the network and its firewall. */
export async function openParts(options: DockerRuntimeOptions): Promise<DockerParts> {
  const { stackImage, network: networkName = 'kith', dynoDiskMiB = 0 } = options;
  await mkdir(options.dir, { recursive: true, mode: 0o700 });
  const dir = await realpath(options.dir);
  const peer = peerHash(dir);
  const log = options.log.child({ component: 'runtime' });
  const engine = await connectEngine(options.host);
  // Pruning Docker removes the stack while dynos run. They must not start again as processes.
  const filters = { label: [...ownFilter(peer).label, `${LABEL.role}=dyno`] };
  const dynos = await within(ASK_MS_MAX, 'a request to list containers', engine.listContainers({ filters }));
  if (dynos.length === 0) await mustHaveImage(engine, stackImage);
  const toolbox = new Toolbox(engine, stackImage, log);
  await toolbox.ensure();
  // A guard with a damaged program would start, and fail only when it is needed.
  await toolbox.mend().catch((err: unknown) => log.warn({ err }, 'could not check the image of helpers'));
  let network = await openNetwork(engine, networkName, dir, log);
  const helper = { engine, image: toolbox.name, peer, toolbox };
  const sideEffects = new SideEffects(dir, network, helper, log);
  await sideEffects.repair();
  try {
    network = await guarded(network, helper, log);
  } catch (cause) {
    // Such an Engine cannot change the host's firewall, so the usual advice to install iptables would mislead.
    const facts = await factsOf(engine);
    throw remapsUsers(facts) ? cannotRunDynos(facts, cause) : cause;
  }
  const hostsFiles = await HostsFiles.open(dir);
  const asked = { peer, image: toolbox.name, dynoDiskMiB, log };
  const isolation = await isolationOf(engine, network, asked);
  const files = await LaunchFiles.open(dir, peer);
  const closer = new AbortController();
  const closing = closer.signal;
  const setbacks = exceptOutages(options.setbacks);
  const chores = new Chores({ log, setbacks, closing });
  return {
    engine,
    dir,
    peer,
    stackImage,
    slugImage: options.slugImage,
    toolbox,
    helper,
    network,
    sideEffects,
    portGate: new PortGate(network, helper),
    groups: new DockerGroups(network, helper, hostsFiles, new FlowLookups(dir, { helper, closing, log })),
    hostAccess: new HostAccess({ network, helper, chores, closing }),
    isolation,
    files,
    removals: new Removals({ engine, chores, log }),
    folders: options.folders,
    startOver: options.startOver,
    tasks: new Tasks(log, setbacks),
    chores,
    closing,
    close: () => closer.abort(),
    log,
  };
}

/** An absent Engine has its own alarm. */
function exceptOutages(setbacks: Setbacks | undefined): Setbacks {
  const isOutage = (error: unknown): boolean =>
    error instanceof Error && (isAway(error) || isOutage(error.cause));
  return {
    failed: (work, cause, isFinal) => (isOutage(cause) ? undefined : setbacks?.failed(work, cause, isFinal)),
    succeeded: (work) => setbacks?.succeeded(work),
    resumed: (work) => setbacks?.resumed?.(work) ?? null,
  };
}

/** Only root can ask ip6tables in advance whether it works. */
async function guarded(network: DynoNetwork, helper: HostHelper, log: Logger): Promise<DynoNetwork> {
  try {
    await guardBridge(network, helper);
    return network;
  } catch (err) {
    if (network.hasLinkLocal !== true) throw err;
    log.warn({ err }, 'could not set up the firewall with IPv6; trying without');
    return await guarded({ ...network, hasLinkLocal: false }, helper, log);
  }
}

async function mustHaveImage(engine: Engine, image: string): Promise<void> {
  try {
    await within(ASK_MS_MAX, 'a request to inspect the stack image', engine.getImage(image).inspect());
  } catch (cause) {
    if (statusOf(cause) !== 404) throw cause;
    const message = `Cannot run dynos with Docker: the Engine has no stack image "${image}"`;
    throw new PlatformError('not_found', message, {
      hint: 'Start with --runtime auto, then run `kith stack:build` or `kith stack:import FILE`',
      cause,
    });
  }
}
