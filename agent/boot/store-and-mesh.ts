import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import type { Logger } from 'pino';
import { syncFolder } from '../../outside/replace.ts';
import type { ClusterId } from '../../src/ids.ts';
import { isEveryAddress, multiaddrOfPlace } from '../../src/place.ts';
import type { Mesh } from '../../src/interfaces/mesh.ts';
import type { Store } from '../../src/interfaces/store.ts';
import type { AgentConfig } from './config/config.ts';
import type { DataKeys } from '../hosts/keys/data-keys.ts';
import { listenOrMove } from '../lib/processes/listen-or-move.ts';
import { openMesh, type MeshOptions } from '../hosts/mesh/mesh.ts';
import { parseInvite } from '../../src/peer/invite-token.ts';
import { lossNote, noteRefilled } from '../hosts/store/damage-notes.ts';
import { forgetSpareRecords, withSpareRecords } from '../hosts/store/spare-records.ts';
import { openStore } from '../hosts/store/store.ts';
import { confirmSeed, type DataDir } from './data-dir.ts';
import { finishJoin } from './joining/finish-join.ts';
import { readFreshStart } from './joining/fresh-start.ts';
import { applyGrant, askToJoin, freshRecords, takeSavedGrant } from './joining/join.ts';
import { refillStore } from './joining/refill-store.ts';
import { removeStagedLedgers } from './joining/staged-ledger.ts';
import type { OwnAddresses } from './network/own-addresses.ts';
import { randomId, readPast, type Past } from './past.ts';
import { freePort, pickPort, portOf } from './network/ports.ts';
import { Snapshots } from '../hosts/snapshots/snapshots.ts';
import type { OnProgress } from '../hosts/snapshots/stored-ops.ts';
import { extendTrial } from '../hosts/upgrades/launch.ts';
import type { Ledger } from '../../src/ledger/ledger.ts';
import type { Setbacks } from '../../src/interfaces/setbacks.ts';
import type { View } from '../../src/ledger/view.ts';
import { answeringProbes } from './answer-probes.ts';
import { withRebuildStatus } from './rebuild-status.ts';
import { ArrivalWatch } from './arrival-watch.ts';
import { watchForPoison } from './poison.ts';
import { leaveTrialIfTooNew } from '../hosts/upgrades/trial.ts';
import { createSigner } from '../../src/ledger/signing.ts';

export type StoreAndMesh = {
  readonly store: Store;
  readonly mesh: Mesh;
  /** The port that the mesh listens on. With port forwarding, the advertised port may differ. */
  readonly meshPort: number;
  readonly past: Past;
  readonly snapshots: Snapshots;
  readonly arrivals: ArrivalWatch;
  readonly cluster: ClusterId;
  /** The ledger is empty, so this peer founds a new cluster. */
  readonly isFounder: boolean;
};

type Options = {
  readonly config: AgentConfig;
  readonly own: OwnAddresses;
  readonly dir: DataDir;
  readonly seed: Uint8Array;
  readonly keys: DataKeys;
  readonly setbacks: Setbacks;
  readonly stopping: AbortSignal;
  readonly log: Logger;
};

/** Opens the store and the mesh. Joins a cluster if the settings have an invite or the last run saved a grant. */
export async function openStoreAndMesh(
  parts: AsyncDisposableStack,
  options: Options,
): Promise<StoreAndMesh & { readonly ledger: Ledger }> {
  const { config, own, dir, seed, keys, log } = options;
  const saved = await takeSavedGrant(dir);
  if (saved !== null) await forgetSpareRecords(dir);
  const level = parts.use(await openStore(dir.store, log));
  const store = parts.use(await withSpareRecords(level, dir, log));
  await removeStagedLedgers(dir);
  if (saved !== null) {
    // The cluster's ledger may have branches below the heights of this peer's snapshot.
    if (saved.isReturning === true) await store.putRecord('snapshot', null);
    await applyGrant(saved.grant, store, keys);
    const isNew = saved.seed !== undefined && saved.seed !== null;
    await store.append([], { ports: saved.ports, ...(isNew ? freshRecords() : {}) });
    await rm(dir.grant);
    // A grant that came back after a power cut would empty the store again.
    await syncFolder(dir.path);
  }
  const fresh = readFreshStart(dir);
  if (fresh?.step === 'erased') await store.putRecord('ports', fresh.ports);
  const mdnsOf = (id: string): MeshOptions['mdns'] =>
    config.host.startsWith('127.') || config.home != null
      ? null
      : { serviceTag: `_kith-${id.slice(0, 10)}._udp.local` };
  const arrivals = parts.use(new ArrivalWatch(dir.arriving));
  const poison = await watchForPoison(store, log, arrivals.culprit);
  const snapshots = parts.use(new Snapshots({ ...options, ...poison, store, dir: dir.snapshots }));
  const load = (onProgress: OnProgress): Promise<Ledger> =>
    answeringProbes({ store, dir, seed, log }, () =>
      snapshots.load((progress) => {
        extendTrial();
        onProgress(progress);
      }),
    );
  let ledger = await finishJoin({ ...options, store, mdnsOf }, load);
  // An invite to the same cluster may be left over from the first start.
  const joinsAnother =
    isEmpty(ledger) &&
    config.join !== null &&
    parseInvite(config.join).cluster !== (await store.getRecord('cluster'));
  if (existsSync(lossNote(dir.store)) && !joinsAnother) {
    const ports: Past['ports'] = (await store.getRecord('ports')) ?? {};
    const known = await pickPort(config.host, config.mesh, ports.mesh);
    const listen = meshHosts(config.host).map((host) => multiaddrOfPlace({ host, port: known }));
    const loadView = async (): Promise<View> => (await snapshots.load(() => extendTrial())).fold.view;
    await refillStore({ ...options, store, mdnsOf }, loadView, listen);
    ledger = await withRebuildStatus(dir.socket, log, load);
  }
  confirmSeed(dir.path, seed, ledger);
  const past = await readPast(store);
  leaveTrialIfTooNew(dir.path, ledger.fold.view, { self: createSigner(seed).peer, formats: past.formats });
  // The host may still hold one from before the restart.
  own.setFloating([...ledger.fold.view.addresses.keys()]);
  const isFresh = isEmpty(ledger);
  // A founder picks the cluster id before it writes any op, and never reuses that of a lost ledger. A joining
  // peer takes the id from its invite, because mDNS discovery depends on it.
  const invited = isFresh && config.join !== null ? parseInvite(config.join).cluster : null;
  const cluster = (isFresh ? null : past.cluster) ?? ((invited ?? randomId(26)) as ClusterId);
  let port = await pickPort(config.host, config.mesh, past.ports.mesh);
  const mesh = parts.use(
    await listenOrMove(port, config.mesh === 0, async (tried) => {
      // IPv4 and IPv6 must use the same port.
      port = tried === 0 && isEveryAddress(config.host) ? await freePort(config.host) : tried;
      return openMesh({
        seed,
        listen: meshHosts(config.host).map((host) => multiaddrOfPlace({ host, port })),
        announced: () => (port === 0 ? null : own.mesh(port)),
        log,
        setbacks: options.setbacks,
        mdns: mdnsOf(cluster),
      });
    }),
  );
  if (port === 0) port = portOf(mesh.addrs()[0] ?? '');
  if (isFresh && config.join !== null) {
    log.info('requesting to join the cluster');
    const grant = await askToJoin(mesh, config.join, config.name);
    await applyGrant(grant, store, keys);
    await store.putRecord('ports', { ...past.ports, mesh: port });
    await noteRefilled(dir.store);
    // From here on, this is the start of a member.
    await mesh[Symbol.asyncDispose]();
    await snapshots[Symbol.asyncDispose]();
    await store[Symbol.asyncDispose]();
    return openStoreAndMesh(parts, { ...options, config: { ...config, join: null } });
  }
  if (past.cluster !== cluster) await store.append([], { cluster });
  return { store, mesh, meshPort: port, past, snapshots, arrivals, ledger, cluster, isFounder: isFresh };
}

function isEmpty({ logs, stranded }: Ledger): boolean {
  return logs.size === 0 && stranded.length === 0;
}

/** libp2p needs a separate listener for each address family. */
function meshHosts(host: string): readonly string[] {
  return host === '::' ? ['0.0.0.0', '::'] : [host];
}
