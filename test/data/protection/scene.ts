import type { PeerFacts } from '../../../src/facts.ts';
import type { PeerId, VolumeId } from '../../../src/ids.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import { activeBackupSchedules } from '../../../src/ledger/backups/backup-duties.ts';
import type { BackupSchedule } from '../../../src/ledger/backups/backup-types.ts';
import { FORMAT } from '../../../src/ledger/format.ts';
import { DEFAULT_POLICY } from '../../../src/ledger/protection/policy.ts';
import { isSameSealed } from '../../../src/ledger/same-sealed.ts';
import { firstRoles } from '../../../src/ledger/volumes/roles.ts';
import type { Volume } from '../../../src/ledger/volumes/volume-types.ts';
import { planProtection } from '../../../src/data/protection/plan-protection.ts';
import type { Finding, Sight } from '../../../src/data/protection/sight.ts';
import { planWishes, type WishChange } from '../../../src/api/survival/plan-wishes.ts';
import { mustFindVolume } from '../../../src/api/data/volume.ts';
import { appId, blobId, clusterWithApp, NOON, slugOf, type TestPeer } from '../../ledger/builders.ts';
import { peerFacts } from '../../dynos/placement/builders.ts';
import type { Policy } from '../../../src/ledger/protection/protection-types.ts';

export const app = appId(1);
const COPY = 'a'.repeat(16);

/** A real ledger with the policy on, and an app whose volumes are on host 0. Earlier hosts have more room. */
export class Scene {
  readonly hosts: readonly TestPeer[];
  readonly ledger: TestPeer;
  readonly facts: Partial<PeerFacts>[] = [];
  readonly off = new Set<number>();
  now = NOON + 3_600_000;
  bytes: number | null = 1024 ** 3;

  constructor(count: number, volumes: readonly string[] = ['data'], policy: Policy | null = DEFAULT_POLICY) {
    this.hosts = clusterWithApp(count);
    this.ledger = this.hosts[0] as TestPeer;
    if (policy !== null) this.ledger.run({ type: 'protection.set', policy });
    this.ledger.run({
      type: 'release.deploy',
      app,
      slug: { ...slugOf('one'), arch: 'x64' },
      description: '',
    });
    for (const [at, name] of volumes.entries()) {
      const volume = appId(10 + at) as string as VolumeId;
      this.ledger.run({ type: 'volume.create', app, volume, name, place: { peer: this.id(0), copy: COPY } });
      this.ledger.run({ type: 'volume.ready', app, volume, by: this.id(0), copy: COPY });
      this.ledger.run({ type: 'volume.mount', app, volume, mount: { process: 'web', path: `/app/${name}` } });
    }
  }

  id(host: number): PeerId {
    return (this.hosts[host] as TestPeer).id;
  }

  volume(name = 'data'): Volume {
    return mustFindVolume(this.ledger.app(), name);
  }

  get schedules(): readonly BackupSchedule[] {
    return activeBackupSchedules(this.ledger.view);
  }

  get peers(): readonly PeerStatus[] {
    return this.hosts.map(({ id }, at) => {
      const disk = { freeMiB: 50_000 - at, totalMiB: 200_000 };
      const facts = peerFacts(id, { format: FORMAT, disk, ...this.facts[at] });
      return { peer: id, verdict: this.off.has(at) ? 'down' : 'alive', facts };
    });
  }

  plan(): readonly Finding[] {
    return planProtection(this.sight);
  }

  get sight(): Sight {
    const { ledger, peers, now } = this;
    return {
      view: ledger.view,
      peers,
      servers: [],
      now,
      settleMs: 60_000,
      bytesOf: () => this.bytes,
      isSamePassphrase: isSameSealed,
    };
  }

  /** Writes the plan, and gives copies their named hosts as their writer would. Throws unless that comes to an end. */
  settle(): this {
    for (let round = 0; round < 5; round += 1) {
      const commands = this.plan().flatMap((each) => (each.tag === 'write' ? each.command : []));
      if (commands.length === 0) return this;
      for (const command of commands) this.ledger.run(command);
      for (const { id, place, mirror } of this.ledger.app().volumes.values()) {
        if (mirror?.peer == null) continue;
        const follower = { peer: mirror.peer, copy: 'b'.repeat(16), slot: 2 } as const;
        const roles = { ...firstRoles(place), version: (mirror.roles?.version ?? 0) + 1, follower };
        this.ledger.run({ type: 'volume.mirror-roles', app, volume: id, base: mirror.base, roles });
      }
    }
    throw new Error(
      `The policy keeps writing: ${this.plan()
        .map(({ text }) => text)
        .join('; ')}`,
    );
  }

  /** What `volumes:replicate data` writes. */
  replicate(change: Partial<WishChange>, at: TestPeer = this.ledger): void {
    const owned = { app: at.app(), volume: mustFindVolume(at.app(), 'data') };
    const { wish, volumes } = planWishes(at.view, this.peers, owned, {
      isOn: true,
      peer: null,
      failover: null,
      ...change,
    });
    for (const { volume } of volumes) at.run({ type: 'volume.mirror', app, volume: volume.id, wish });
  }

  backUp(schedule: string, error: string | null = null, peer = this.id(0)): void {
    this.now += 1;
    const file =
      error === null ? { name: null, sha256: blobId(`${this.now}`), bytes: 1, passphrase: null } : null;
    this.ledger.run({
      type: 'backup.run',
      outcome: { schedule, attempts: 1, peer, at: this.now, file, error },
    });
  }
}
