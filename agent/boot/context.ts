import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import type { Logger } from 'pino';
import type { PeerId } from '../../src/ids.ts';
import type { When } from '../../src/interfaces/when.ts';
import { createSigner } from '../../src/ledger/signing.ts';
import type { View } from '../../src/ledger/view.ts';
import { restorePeer } from '../../src/peer/create.ts';
import { holdersIn } from '../../src/peer/holders.ts';
import { livePeersIn } from '../../src/peer/peer-statuses.ts';
import { lastRouterPlaces } from '../../src/peer/routes/reach.ts';
import type { AgentConfig } from './config/config.ts';
import { DataKeys } from '../hosts/keys/data-keys.ts';
import { Chores } from '../lib/chores/chores.ts';
import { Tasks } from '../lib/waiting/tasks.ts';
import { now } from '../peer/clock.ts';
import { registerMeshEffects } from '../peer/mesh-effects.ts';
import { PeerLoop } from '../peer/peer-loop.ts';
import { keepSeed, loadSeed, openDataDir, type DataDir } from './data-dir.ts';
import { hasStrangers, describePeer } from './identity.ts';
import { eraseIfDecided } from './joining/fresh-start.ts';
import { takeNewIdentity } from './joining/join.ts';
import { mendLayout } from './mend-layout.ts';
import { OwnAddresses } from './network/own-addresses.ts';
import { listenable } from './network/ports.ts';
import { openStoreAndMesh, type StoreAndMesh } from './store-and-mesh.ts';
import { keepSnapshot } from './keep-snapshot.ts';
import { HostSetbacks } from '../monitoring/notifications/host-setbacks.ts';

const KEY_LOOK_MS = 60_000;

/**
 * `leave`: hand all dynos over to other peers, stop the rest, and say goodbye.
 * `stay`: stop only the agent. Dynos and router keep running, and the next agent adopts them.
 * `switch`: like `stay`, and then start another version of the agent.
 */
export type CloseMode = 'leave' | 'stay' | 'switch';

type ContextOptions = {
  readonly config: AgentConfig;
  readonly log: Logger;
  /** Aborts when the agent closes. */
  readonly closing: AbortSignal;
  /** Aborts when the agent is told to stop. Ends a start that waits for other peers. */
  readonly stopping: AbortSignal;
  /** Requests that the agent be closed and opened again. */
  readonly startOver: (how: CloseMode) => void;
};

/** What every part of the agent may use: settings, data directory, store, mesh and the loop. */
export type AgentContext = ContextOptions &
  StoreAndMesh & {
    readonly own: OwnAddresses;
    readonly dir: DataDir;
    readonly keys: DataKeys;
    readonly tasks: Tasks;
    readonly chores: Chores;
    readonly setbacks: HostSetbacks;
    readonly loop: PeerLoop;
    readonly view: () => View;
    readonly when: When;
    /** The `watch` of a chore that reads the ledger and the peers' statuses. */
    readonly clusterNews: () => readonly unknown[];
    /** Live peers that report holding a blob. */
    readonly holders: (blob: string) => readonly PeerId[];
    /** Other peers that are alive. */
    readonly others: () => readonly PeerId[];
  };

export async function openContext(
  parts: AsyncDisposableStack,
  options: ContextOptions,
): Promise<AgentContext> {
  const { stopping, log } = options;
  const config = { ...options.config, host: await listenable(options.config.host) };
  const own = new OwnAddresses(config, log);
  const dir = await openDataDir(config.dir);
  await mendLayout(dir.path, log);
  await eraseIfDecided(dir);
  await takeNewIdentity(dir);
  const setbacks = new HostSetbacks(join(dir.path, 'setbacks.json'), log);
  parts.defer(() => setbacks.saved());
  const tasks = new Tasks(log, setbacks);
  const chores = new Chores({ ...options, setbacks });
  const seed = loadSeed(dir.path);
  const keys = new DataKeys(dir.path);
  const { ledger, ...storeAndMesh } = await openStoreAndMesh(parts, {
    setbacks,
    config,
    own,
    dir,
    seed,
    keys,
    stopping,
    log,
  });
  const { store, mesh, past, cluster, arrivals } = storeAndMesh;

  const identity = describePeer({
    ...(hasStrangers(config) && { hasStrangers: true }),
    signer: createSigner(seed),
    cluster,
    name: config.name,
    incarnation: past.incarnation,
  });
  const state = restorePeer(
    identity,
    { seed: randomBytes(4).readUInt32LE(), ...past, ledger, ops: [] },
    now(),
  );
  const loop: PeerLoop = new PeerLoop(state, log.child({ component: 'peer' }), (event, handle) =>
    // The guard writes a file, which would block the agent on a hung disk.
    loop.state.resources?.disk.isStalled === true
      ? handle(event)
      : arrivals.guard(event, handle, (op) => loop.state.fold.graph.awaited.has(op)),
  );
  chores.follow(loop.changes);
  chores.keep({
    name: "keep the host's key",
    isDue: () => loop.state.own.disk?.trouble === undefined,
    firstMs: KEY_LOOK_MS,
    everyMs: KEY_LOOK_MS,
    run: async () => (await keepSeed(dir, seed)) && log.warn('wrote the deleted key again'),
  });
  keepSnapshot(parts, { ...options, ...storeAndMesh, loop, tasks });
  loop.perform('saveNaps', ({ naps }) => tasks.run('save naps', () => store.putRecord('naps', naps)));
  loop.perform('alarm', ({ fields, text }) => log.warn(fields, text));
  registerMeshEffects(loop, { mesh, store, tasks });
  const askRouter = async (peer: PeerId): Promise<void> => {
    const { askPulse } = await import('../network/router/stops/ask-old-router.ts');
    const found = await askPulse(dir.path, { peer, places: lastRouterPlaces(loop.state, peer) });
    loop.dispatch({ tag: 'router', peer, found });
  };
  // This is not a task, because closing would then wait for a dead host. The failure detector repeats the question.
  loop.perform('askRouter', ({ peer }) => {
    askRouter(peer).catch((err: unknown) => log.warn({ peer, err }, 'cannot ask a router'));
  });
  return {
    ...options,
    ...storeAndMesh,
    config,
    own,
    dir,
    keys,
    tasks,
    chores,
    setbacks,
    loop,
    view: () => loop.state.fold.view,
    when: loop.changes.when,
    clusterNews: () => [loop.state.fold.view, loop.state.facts, loop.state.own, loop.state.verdictChanges],
    holders: (blob) => holdersIn(loop.state, blob),
    others: () => livePeersIn(loop.state),
  };
}
