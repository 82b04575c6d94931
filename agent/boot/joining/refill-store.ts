/*
 * A store that has lost ops shows an old cluster. Acting on it would start old releases, and discard the volumes and blobs
 * that came later. So the peer first copies the ledger, as a joining peer does.
 */
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { PlatformError } from '../../../src/errors.ts';
import type { ClusterId, PeerId } from '../../../src/ids.ts';
import type { View } from '../../../src/ledger/view.ts';
import { readAddressRecords } from '../../../src/peer/address-book.ts';
import { REBUILDING } from '../../../src/api/hosts/rebuilding.ts';
import { openMesh } from '../../hosts/mesh/mesh.ts';
import { lossNote, notePartial, noteRefilled } from '../../hosts/store/damage-notes.ts';
import { copyFromMember, copyLedger, type CopyProgress } from '../../hosts/sync/copy-ledger.ts';
import { randomId } from '../past.ts';
import { refuseRequests } from '../refuse-requests.ts';
import type { JoinParts } from './finish-join.ts';

/** How long to wait for the other members, once one has answered. */
const OTHERS_SECONDS = 30;
/** For each of those members. An attempt ends after a minute of silence. */
const ATTEMPTS_MAX = 7;
const REMINDER_MS = 60_000;

/**
 * Waits until a member has sent its ops, however long that takes: only an admin may accept the loss.
 * A lone host goes on with the rest of its ledger, and throws if none is left.
 * @param listen for members that have no open port
 */
export async function refillStore(
  { store, dir, seed, mdnsOf, stopping, log }: JoinParts,
  loadView: () => Promise<View>,
  listen: readonly string[] = [],
): Promise<void> {
  const view = await loadView();
  const note = lossNote(dir.store);
  const damage = `The store "${dir.store}" has lost changes: ${(await readFile(note, 'utf8')).trim()}`;
  const goOn = `save a copy of "${dir.path}", delete "${note}" and restart the agent. Apps and volumes may then go back to an earlier state`;
  // The lost ops may include our own, whose numbers must not be used again.
  await store.append([], { epoch: randomId(16), snapshot: null, copied: null });
  const cluster = ((await store.getRecord('cluster')) ?? view.cluster) as ClusterId | null;
  await using mesh = await openMesh({ seed, listen, log, mdns: cluster && mdnsOf(cluster) });
  const members = [...readAddressRecords(await store.getRecord('addresses'), null)]
    .filter(([peer]) => peer !== mesh.self && view.members.get(peer)?.state !== 'removed')
    .map(([peer, known]) => ({ peer, addrs: known.map(({ addr }) => addr) }));
  // The note stays, so that nothing is deleted until an admin has decided.
  if (members.length === 0 && view.members.has(mesh.self))
    return log.error({ damage }, 'starting with an incomplete ledger');
  if (cluster === null || members.length === 0)
    throw new PlatformError('internal', `${damage}. No other host is known to have them`, {
      hint: `Start an agent with a new data directory. If the cluster has other hosts, join them, and run \`kith peers:replace NAME\` for the dead host that \`kith peers\` lists. Otherwise run \`kith cluster:restore SOURCE\`. Without a backup, ${goOn}`,
    });

  const hosts = members.map(({ peer, addrs }) => view.members.get(peer)?.name ?? addrs[0] ?? peer);
  const hint = `Start another host of the cluster (${hosts.join(', ')}). If none is left, ${goOn}`;
  let progress = 'connecting';
  const remind = (): void => log.error({ damage, progress, hint }, 'waiting for a copy of the ledger');
  remind();
  using timers = new DisposableStack();
  timers.use(setInterval(remind, REMINDER_MS));
  const onProgress = ({ ops, obstacle }: CopyProgress): void =>
    void (progress = obstacle ?? `copied ${ops.toLocaleString('en')} ops`);
  await using _ = await refuseRequests(dir.socket, () => ({
    id: REBUILDING.id,
    message: `${REBUILDING.prefix}${progress}. ${damage}`,
    hint,
  }));
  mesh.setMembers(members);
  const parts = { mesh, store, signal: stopping, onProgress };
  // The first member that answers may be behind, so the others add what they have.
  await copyLedger({ cluster, members, inviter: mesh.self, heights: {} }, parts);
  const others = [...(await loadView()).members].filter(
    ([peer, { state }]) => peer !== mesh.self && state === 'member',
  );
  const areAllHere = (): boolean => others.every(([peer]) => mesh.connected().includes(peer));
  progress = `waiting up to ${OTHERS_SECONDS} s for the other hosts`;
  for (let second = 0; second < OTHERS_SECONDS && !areAllHere(); second += 1)
    await sleep(1_000, undefined, { signal: stopping });
  const copied = new Set<PeerId>();
  for (const peer of mesh.connected())
    if (await copyFromMember(cluster, peer, { ...parts, attemptsMax: ATTEMPTS_MAX })) copied.add(peer);
  const missing = others.filter(([peer]) => !copied.has(peer)).map(([, { name }]) => name);
  if (missing.length > 0) {
    log.warn({ missing }, 'starting without the ledgers of some hosts, so no volume or blob will be deleted');
    await notePartial(dir.store);
  }
  await store.append([], { copied: null, snapshot: null });
  await noteRefilled(dir.store);
}
