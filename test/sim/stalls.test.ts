import { describe, expect, test } from 'vitest';
import type { AppId } from '../../src/ids.ts';
import type { Command } from '../../src/ledger/command.ts';
import { rendezvousOrder } from '../../src/ledger/home.ts';
import type { Release } from '../../src/ledger/releases/release-types.ts';
import type { SimPeer } from './sim-peer.ts';
import { Sim } from './sim.ts';
import { Stage } from './stage.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 2) }, (_, index) => index + 1);

/** An app with a release command. The entry peer is the last to become its home. */
function staged(peers: number, seed = 1) {
  const stage = new Stage(peers, seed);
  const app = stage.create(stage.peer(0), 'blog');
  stage.run(100);
  const ranked = rendezvousOrder(
    app,
    stage.peers.map(({ peer }) => peer),
  ).map((id) => stage.peers.find(({ peer }) => peer === id) as SimPeer);
  const [home, entry] = [ranked[0], ranked.at(-1)] as [SimPeer, SimPeer];
  const releases = (at = entry): readonly Release[] => [...stage.app(at, app).releases.values()];
  const runs = (): number => stage.peers.reduce((sum, { releaseRuns }) => sum + releaseRuns.length, 0);
  const isSettled = (): boolean =>
    stage.peers.every((peer) => releases(peer).every(({ status }) => status !== 'pending'));
  const settle = (): void => {
    stage.run(3_000);
    stage.until('no release is pending', isSettled, 120_000);
    stage.run(3_000);
  };
  // A simulated release command fails one time in four.
  for (let n = 0; !releases().some(({ slug, status }) => slug !== null && status === 'succeeded'); n += 1) {
    stage.deploy(entry, app, `slug ${n}`, null, { release: 'migrate' });
    settle();
  }
  /** What `act` adds, once all peers have settled: the causes of the releases on each peer, and the runs. */
  const added = (act: () => void) => {
    const [known, ran] = [new Set(releases().map(({ id }) => id)), runs()];
    act();
    settle();
    const causes = stage.peers.map((peer) =>
      releases(peer)
        .flatMap(({ id, cause }) => (known.has(id) ? [] : [cause]))
        .join(),
    );
    return { causes: [...new Set(causes)], runs: runs() - ran };
  };
  return { stage, app, home, entry, releases, runs, added };
}

let values = 0;
function patch(app: AppId): Command {
  values += 1;
  return { type: 'config.patch', app, config: { KEY: Uint8Array.of(values & 255, values >> 8) } };
}

const ONCE = { causes: ['config'], runs: 1 };

describe.each([2, 3])('among %i peers, one request makes one release and one run', (peers) => {
  test.each(['home', 'entry'] as const)('whenever the %s peer stalls', (who) => {
    const cast = staged(peers);
    const { stage, app, entry, added } = cast;
    // From before the request until after the command has started.
    for (const afterMs of [0, 4, 9, 50, 108, 115, 400]) {
      for (const stallMs of [1_200, 4_000, 20_000]) {
        const result = added(() => {
          stage.ask(entry, patch(app));
          stage.run(afterMs);
          cast[who].stall(stallMs);
          stage.run(stallMs);
        });
        expect(result, `a stall of ${stallMs} ms after ${afterMs} ms`).toEqual(ONCE);
      }
    }
  });

  test('if the home peer has stored an attempt that the others hear of late', () => {
    const { stage, app, home, entry, added } = staged(peers);
    const result = added(() => {
      stage.do(entry, patch(app));
      home.diskDelayMs = 8_000;
      stage.run(150);
      home.stall(4_000);
      stage.run(20_000);
      home.diskDelayMs = 1;
    });
    expect(result).toEqual(ONCE);
  });

  test('if the client repeats it on another peer while the first one stalls', () => {
    const { stage, app, home, entry, added } = staged(peers);
    for (const [first, second] of [
      [home, entry],
      [entry, home],
    ] as const) {
      const command = patch(app);
      const result = added(() => {
        first.stall(12_000);
        stage.ask(first, command, `to ${first.name}`);
        stage.run(2_000);
        // A write in between gives the two copies different parents.
        stage.do(second, patch(app));
        stage.do(second, command, `to ${first.name}`);
        stage.run(12_000);
      });
      expect(result).toEqual({ causes: ['config,config'], runs: 2 });
    }
  });

  test('if the stalled home peer restarts', () => {
    const { stage, app, home, entry, added } = staged(peers);
    const result = added(() => {
      home.stall(2_000);
      stage.do(entry, patch(app));
      home.crash('agent-down');
      home.start();
    });
    expect(result).toEqual(ONCE);
  });
});

test('a stalled home peer repeats no write of any kind, and undoes no later one', () => {
  const { stage, app, home, entry } = staged(3);
  const before = home.disk.all().length;
  home.stall(5_000);
  stage.ask(entry, { type: 'formation.restart', app, process: null, index: null });
  stage.do(entry, { type: 'formation.scale', app, updates: [{ type: 'web', quantity: 3 }] });
  stage.do(entry, { type: 'formation.scale', app, updates: [{ type: 'web', quantity: 2 }] });
  stage.run(15_000);
  expect(home.disk.all().length - before).toBe(3);
  expect(stage.app(home, app).formation.get('web' as never)?.quantity).toBe(2);
});

test('a burst of writes through all peers gets consecutive numbers, even if a peer dies during its turn', () => {
  const { stage, app, home, entry, releases } = staged(4);
  stage.ask(entry, patch(app));
  entry.crash('power-off');
  const others = stage.peers.filter((peer) => peer !== entry);
  const before = releases(home).length;
  const answers = Array.from({ length: 60 }, (_, n) => stage.ask(others[n % 3] as SimPeer, patch(app)));
  stage.until('all are answered', () => answers.every((answer) => answer()?.ok === true), 10_000);
  stage.run(1_000);
  const numbers = releases(home).map(({ number }) => number);
  expect(numbers.sort((a, b) => a - b)).toEqual(Array.from({ length: before + 60 }, (_, n) => n + 1));
});

test.each(SEEDS)('random stalls repeat no write and no release command (seed %i)', (seed) => {
  const kinds = seed % 2 === 0 ? (['stall', 'slow-disk'] as const) : (['stall', 'freeze'] as const);
  expect(new Sim({ seed, kinds }).play().acknowledged).toBeGreaterThan(0);
});

test('three dynos get a host each if the app is scaled just after a deploy, while one host stalls', () => {
  const stage = new Stage(3);
  const entry = stage.peer(0);
  stage.run(10_000);
  for (let at = 0; at < 20; at += 1) {
    const app = stage.create(entry, `blog${at}`);
    const scale = (quantity: number) =>
      stage.do(entry, { type: 'formation.scale', app, updates: [{ type: 'web', quantity }] });
    stage.run(500);
    stage.deploy(entry, app);
    stage.peer(1 + (at % 2)).stall(200);
    stage.run(40);
    scale(3);
    stage.run(5_000);
    expect(stage.up(app).map((each) => each.split(' ')[0])).toEqual(['p0', 'p1', 'p2']);
    scale(0);
    stage.run(2_000);
  }
});
