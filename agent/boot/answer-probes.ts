/*
 * Rebuilding the snapshot of a long ledger takes minutes, but other peers wait only 30 s for a restarting agent before
 * they take over its dynos. So a slow start runs the failure detector and renews leases, on a temporary mesh.
 */
import { randomInt } from 'node:crypto';
import type { PeerId } from '../../src/ids.ts';
import { createMembership, stepMembership } from '../../src/hosts/membership/membership.ts';
import type { MembershipEvent, SwimMessage } from '../../src/hosts/membership/types.ts';
import { readAddressRecords } from '../../src/peer/address-book.ts';
import { parsePeerMessage } from '../../src/peer/parsing/parse-message.ts';
import { openMesh } from '../hosts/mesh/mesh.ts';
import { now } from '../peer/clock.ts';
import { decodeMessage, encodeMessage } from '../peer/wire.ts';
import { LeaseFiles } from '../peer/lease-files.ts';
import { keepLeases, readLeases, type SavedLeases } from './keep-leases.ts';
import type { JoinParts } from './joining/finish-join.ts';

const SLOW_START_MS = 8_000;
/** Leases have been running out since the last agent closed. */
const SLOW_START_WITH_LEASES_MS = 2_000;

type Parts = Pick<JoinParts, 'store' | 'dir' | 'seed' | 'log'>;

export async function answeringProbes<Loaded>(parts: Parts, load: () => Promise<Loaded>): Promise<Loaded> {
  const { store, log } = parts;
  // A peer that is joining has no dynos, and a copy must stay off the mesh.
  if (((await store.getRecord('joining')) ?? (await store.getRecord('copyOf')) ?? null) !== null)
    return load();
  const leases = await readLeases(store);
  const slowMs = leases === null ? SLOW_START_MS : SLOW_START_WITH_LEASES_MS;
  await using opened = new AsyncDisposableStack();
  let opening = Promise.resolve();
  const timer = setTimeout(() => {
    log.warn('still folding the ledger; dynos and the router keep running');
    opening = answerProbes(opened, parts, leases).catch((err: unknown) =>
      log.warn({ err }, 'cannot answer probes'),
    );
  }, slowMs);
  try {
    return await load();
  } finally {
    clearTimeout(timer);
    await opening;
  }
}

async function answerProbes(
  opened: AsyncDisposableStack,
  { store, dir, seed, log }: Parts,
  leases: SavedLeases | null,
): Promise<void> {
  const book = readAddressRecords(await store.getRecord('addresses'), await store.getRecord('addressDates'));
  if (book.size === 0 && leases === null) return;
  const incarnation = Number((await store.getRecord('incarnation')) ?? 0) + 1;
  let stored = store.putRecord('incarnation', incarnation);
  await stored;
  opened.defer(() => stored);
  const mesh = opened.use(await openMesh({ seed, listen: [], log, mdns: null }));
  let state = createMembership({ self: mesh.self, incarnation, seed: randomInt(2 ** 32) });
  const step = (event: MembershipEvent): void => {
    const next = stepMembership(state, event, now());
    state = next.state;
    for (const effect of next.effects) {
      if (effect.tag === 'incarnation') stored = store.putRecord('incarnation', effect.incarnation);
      if (effect.tag !== 'send' || effect.message.t !== 'ack') continue;
      const frame = encodeMessage({ t: 'swim', message: onlyAbout(mesh.self, effect.message) });
      stored
        .then(() => mesh.send(effect.to, frame))
        .catch((err: unknown) => log.warn({ err }, 'cannot answer a probe'));
    }
  };
  step({ tag: 'members', peers: [mesh.self, ...book.keys()] });
  mesh.onConnected((peer) => step({ tag: 'connected', peer }));
  mesh.onFrame((from, frame) => {
    const parsed = parsePeerMessage(decodeMessage(frame));
    if (parsed.tag === 'message' && parsed.message.t === 'swim')
      step({ tag: 'message', from, message: parsed.message.message });
  });
  mesh.setMembers([...book].map(([peer, known]) => ({ peer, addrs: known.map(({ addr }) => addr) })));
  if (leases !== null)
    opened.use(await keepLeases(leases, { mesh, store, leaseFiles: new LeaseFiles(dir.leases), log }));
}

/** This peer is too busy to judge others, and does not know yet who was removed. */
function onlyAbout(self: PeerId, ack: SwimMessage & { t: 'ack' }): SwimMessage {
  return { ...ack, rumours: ack.rumours.filter(({ peer }) => peer === self), evidence: [] };
}
