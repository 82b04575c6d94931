import { expect, test } from 'vitest';
import type { AppId, BlobId, ProcessType } from '../../src/ids.ts';
import type { ContainerSettings } from '../../src/ledger/containers/container-types.ts';
import type { SimPeer } from './sim-peer.ts';
import { Stage } from './stage.ts';

const SEEDS = Array.from({ length: Number(process.env.KITH_SIM_SEEDS ?? 2) }, (_, at) => at + 1);
const WEB = 'web' as ProcessType;
const IMAGE = {
  id: 'a'.repeat(64) as BlobId,
  format: 'image',
  bytes: 1_000,
  arch: 'x64',
  stack: 'container',
  processTypes: { web: 'serve' },
  commit: null,
  buildpack: null,
  source: null,
} as const;

/** Docker hosts with 4 GB, of which the kernel keeps some. Every step also checks `mustHaveRoom`. */
class MemoryStage extends Stage {
  /** What each of an app's dynos uses. */
  readonly uses = new Map<AppId, number>();

  constructor(...given: ConstructorParameters<typeof Stage>) {
    super(...given);
    for (const peer of this.peers) {
      peer.runtimeKind = 'docker';
      peer.memoryMiB = 3_700;
      peer.disk.blobs.add(IMAGE.id);
      peer.crash('agent-down');
      peer.start();
    }
    this.run(10_000);
  }

  service(usedMiB: number, quantity = 1, settings: ContainerSettings = { isSized: false }): AppId {
    const at = this.peer(0);
    const app = this.create(at, `app-${this.uses.size}`);
    this.uses.set(app, usedMiB);
    this.do(at, { type: 'container.update', app, process: WEB, settings, files: {} });
    this.do(at, { type: 'release.deploy', app, slug: IMAGE, description: 'Deploy' });
    this.do(at, { type: 'formation.scale', app, updates: [{ type: WEB, quantity }] });
    this.measure(1);
    return app;
  }

  measure(rounds: number, factor = (): number => 1): void {
    for (let round = 0; round < rounds; round += 1) {
      this.run(18_000);
      for (const peer of this.peers.filter((each) => each.isRunning())) {
        for (const { dyno, slot } of peer.state.dynos.values()) {
          const memoryMiB = (this.uses.get(slot.app) ?? 0) * factor();
          peer.dispatch({ tag: 'dyno', dyno, event: { tag: 'measured', memoryMiB } });
        }
      }
      this.run(2_000);
    }
  }

  hostOf(app: AppId): SimPeer | undefined {
    return this.peers.find(({ name }) => this.up(app).includes(`${name} web.1`));
  }
}

test('a host with 4 GB takes 40 idle dynos, and stops at its memory', () => {
  const stage = new MemoryStage(1);
  expect(stage.up(stage.service(40, 40))).toHaveLength(40);
  expect(stage.up(stage.service(40, 40))).toHaveLength(10);
});

test('sizes, reservations and pinned dynos start on a host that unsized dynos have filled', () => {
  const stage = new MemoryStage(1);
  stage.service(3_000);
  stage.deployed('database', 1);
  expect(stage.up(stage.service(10, 4, { reservedMiB: 1_000 }))).toHaveLength(3);
  const app = stage.service(10);
  expect(stage.up(app)).toEqual([]);
  stage.do(stage.peer(0), {
    type: 'formation.pin',
    app,
    process: WEB,
    pin: { peer: stage.peer(0).peer, devices: [] },
  });
  stage.until('the pinned dyno is up', () => stage.up(app).length === 1, 10_000);
});

test.each(SEEDS)("a lost host's dyno waits for as much memory as it used (seed %i)", (seed) => {
  const stage = new MemoryStage(3, seed);
  const [lost, shrinking] = [stage.service(2_000), stage.service(2_000), stage.service(2_000)];
  stage.hostOf(lost)?.crash('power-off');
  stage.measure(3);
  expect(stage.hostOf(shrinking)?.state.unplaced[0]?.reason).toContain('2 have less than 2224 MiB');
  stage.uses.set(shrinking, 100);
  stage.measure(5);
  expect(stage.up(lost)).toEqual(stage.up(shrinking));
  expect(stage.starts()).toBe(4);
});

test.each(SEEDS)(
  'each slot runs once after faults, and swings in use then move nothing (seed %i)',
  (seed) => {
    const stage = new MemoryStage(3, seed, ['agent-crash', 'host-kill', 'split', 'slow-network']);
    const swing = (most: number) => (): number => stage.sim.random.int(10, 100 * most) / 100;
    const apps = [600, 300, 100, 20].map((usedMiB) => stage.service(usedMiB, 3));
    expect(stage.starts()).toBe(12);
    stage.sim.faults.run(8_000);
    stage.measure(4, swing(3));
    stage.sim.faults.end();
    stage.measure(30);
    const starts = stage.starts();
    stage.measure(15, swing(5));
    expect(apps.map((app) => stage.up(app).length)).toEqual([3, 3, 3, 3]);
    expect(stage.starts()).toBe(starts);
  },
);
