import { pino } from 'pino';
import { onTestFinished } from 'vitest';
import { Tasks } from '../../../agent/lib/waiting/tasks.ts';
import type { PeerFacts, Verdict } from '../../../src/facts.ts';
import type { OpId, VolumeId } from '../../../src/ids.ts';
import type { LocalPeer, PeerStatus } from '../../../src/interfaces/local-peer.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Command } from '../../../src/ledger/command.ts';
import type { View } from '../../../src/ledger/view.ts';
import type { Mirror } from '../../../src/ledger/volumes/mirror-types.ts';
import type { Roles } from '../../../src/ledger/volumes/roles-types.ts';
import { firstRoles } from '../../../src/ledger/volumes/roles.ts';
import type { Volume } from '../../../src/ledger/volumes/volume-types.ts';
import { inSync, withFollower } from '../../../src/data/roles/changes.ts';
import { testChores } from '../../helpers/chores.ts';
import { MemoryNetwork } from '../../helpers/memory-mesh.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { appId, clusterWithApp, TestPeer } from '../../ledger/builders.ts';
import { peerFacts } from '../../dynos/placement/builders.ts';

const [first, second, third] = clusterWithApp(3) as [TestPeer, TestPeer, TestPeer];

export const [A, B, C] = [first.id, second.id, third.id];
export const VOLUME = '11111111-2222-4333-8444-555555555555' as VolumeId;
export const REF = { app: appId(1), volume: VOLUME };
export const AT_A = { peer: A, copy: '00000000000000aa' };
export const AT_B = { peer: B, copy: '00000000000000bb' };
export const AT_C = { peer: C, copy: '00000000000000cc' };
/** A writes, B follows, and C is the witness. */
export const IN_SYNC = inSync(withFollower(firstRoles(AT_A), AT_B), C);
export const AUTO = { isOn: true, peer: null, failover: 'auto' } as const;

first.run({ type: 'volume.create', ...REF, name: 'data', place: AT_A });
first.run({ type: 'volume.ready', ...REF, by: A, copy: AT_A.copy });

export function mirrorWith(roles: Roles = IN_SYNC): Mirror {
  return { ...AUTO, base: 'created', by: 'wish' as OpId, roles };
}

export async function testDir(): Promise<string> {
  const dir = await tempDir();
  onTestFinished(async () => dir[Symbol.asyncDispose]());
  return dir.path;
}

/** The ledger of three peers, with a volume on A. */
export function volumeLedger(): TestPeer {
  return Object.assign(new TestPeer(0), first, { ops: [...first.ops] });
}

/** That ledger, and the parts that most of an agent's classes take. */
export function volumeStage(self = A) {
  const ledger = volumeLedger();
  const [log, end] = [pino({ level: 'silent' }), new AbortController()];
  onTestFinished(() => end.abort());
  const peers = new Map<string, PeerStatus>();
  const report = (peer: typeof A, facts: Partial<PeerFacts> = {}, verdict: Verdict = 'alive') =>
    void peers.set(peer, { peer, verdict, facts: peerFacts(peer, facts) });
  for (const peer of [A, B, C]) report(peer);
  let shown: View | null = null;
  const localPeer = {
    self,
    view: () => shown ?? ledger.view,
    peers: () => [...peers.values()],
    command: async (command: Command) => ledger.run(command).map(({ id }) => id),
    trashTime: () => ledger.wall,
    // Every wait runs out at once.
    when: async (condition: () => boolean) => condition(),
  } as unknown as LocalPeer;
  const volume = () => ledger.app().volumes.get(VOLUME)!;
  const setbacks = { succeeded: () => {}, failed: () => {} };
  return {
    ledger,
    report,
    volume,
    parts: {
      localPeer,
      log,
      setbacks,
      tasks: new Tasks(log),
      chores: testChores({ setbacks, closing: end.signal }),
      closing: end.signal,
    },
    /** Fixes the view to one that differs in just these fields, so that no other guard hides the one under test. */
    show: (change: Partial<Volume>, app: Partial<App> = {}): View => {
      const volumes = new Map([[VOLUME, { ...volume(), ...change }]]);
      shown = { ...ledger.view, apps: new Map([[REF.app, { ...ledger.app(), volumes, ...app }]]) };
      return shown;
    },
  };
}

/** The meshes of A and B. */
export function twoMeshes() {
  const network = new MemoryNetwork();
  return [network.add(A), network.add(B)] as const;
}
