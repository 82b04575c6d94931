import { expect, test } from 'vitest';
import { blobsInReach } from '../../src/hosts/blobs/reach.ts';
import type { AppId, ProcessType, VolumeId } from '../../src/ids.ts';
import type { Command } from '../../src/ledger/command.ts';
import { canaryRelease } from '../../src/ledger/traffic/canary-dynos.ts';
import { routeTable } from '../../src/peer/routes/route-table.ts';
import { slugsInUse } from '../../src/peer/dynos/slugs-in-use.ts';
import type { SimPeer } from './sim-peer.ts';
import { Sim } from './sim.ts';
import { Stage } from './stage.ts';

const SEEDS = Array.from({ length: Number(process.env.KITH_SIM_SEEDS ?? 2) }, (_, at) => at + 1);
const WEB = 'web' as ProcessType;

/** Two dynos of v3, and v4 as a canary. */
function trial(): { stage: Stage; app: AppId; at: SimPeer } {
  const stage = new Stage(3);
  const app = stage.deployed('blog', 2);
  const at = stage.peer(0);
  stage.do(at, { type: 'canary.set', app, release: null, percent: 5 });
  stage.deploy(stage.peer(1), app, 'two');
  reach(stage, app, '1:v3 101:v4 2:v3');
  return { stage, app, at };
}

/** Runs until exactly these dynos are up, as `INDEX:RELEASE`. Every router must have a stable dyno all the while. */
function reach(stage: Stage, app: AppId, wanted: string): void {
  const isReached = (): boolean => {
    const live = stage.peers.filter((peer) => peer.isRunning());
    const routes = live.map(
      ({ state }) => routeTable(state, 1, { domain: null, internalHost: null }).apps[app]?.up ?? [],
    );
    expect(routes.every((up) => up.some(({ canary }) => !canary))).toBe(true);
    const dynos = live.flatMap((peer) =>
      [...peer.state.dynos.values()].map(
        ({ slot }) => `${slot.index}:${stage.app(peer, app).releases.get(slot.release)?.label}`,
      ),
    );
    return (
      dynos.sort((a, b) => (a.replace(':', ' ') < b.replace(':', ' ') ? -1 : 1)).join(' ') === wanted &&
      routes.every((up) => up.length === dynos.length)
    );
  };
  stage.until(wanted, isReached, 120_000);
}

function refusal(stage: Stage, command: Command): string {
  const result = stage.ask(stage.peer(0), command);
  stage.until('the command is answered', () => result() !== null, 15_000);
  const found = result();
  return found?.ok === false ? found.error.message : 'accepted';
}

test('a canary fails over, follows new releases and is promoted', () => {
  const { stage, app } = trial();
  stage.peers.find(({ name }) => stage.up(app).includes(`${name} web.101`))?.crash('power-off');
  reach(stage, app, '1:v3 101:v4 2:v3');
  const at = stage.peers.find((peer) => peer.isRunning()) as SimPeer;
  stage.set(at, app, 'MODE', 1);
  stage.do(at, { type: 'canary.set', app, release: null, percent: 60 });
  reach(stage, app, '1:v3 101:v5 102:v5 2:v3');
  stage.do(at, { type: 'canary.promote', app });
  reach(stage, app, '1:v5 2:v5');
});

test('later releases inherit neither code nor config from an aborted canary', () => {
  const { stage, app, at } = trial();
  stage.set(at, app, 'MODE', 1);
  stage.do(at, { type: 'canary.abort', app });
  stage.set(at, app, 'OTHER', 2);
  reach(stage, app, '1:v7 2:v7');
  const slugs = new Map(
    [...stage.app(at, app).releases.values()].map(({ label, slug }) => [label, slug?.id]),
  );
  expect(slugs.get('v7')).toBe(slugs.get('v3'));
  expect(stage.value(at, app, 'MODE')).toBeUndefined();
});

test('an aborted canary never becomes current while its rollback is pending', () => {
  const { stage, app, at } = trial();
  const { current } = stage.app(at, app);
  stage.deploy(at, app, 'three', null, { release: 'migrate' });
  expect(refusal(stage, { type: 'canary.promote', app })).toContain('v5 is about to replace it');
  stage.do(at, { type: 'canary.abort', app });
  expect(stage.app(at, app)).toMatchObject({ current, canary: { release: null, percent: 0 } });
  reach(stage, app, '1:v6 2:v6');
});

test('a rollback ends a canary, whose release can be tried again', () => {
  const { stage, app, at } = trial();
  const { canary } = stage.app(at, app);
  if (canary === null) throw new Error('No canary');
  stage.do(at, { type: 'release.rollback', app, to: canary.stable });
  reach(stage, app, '1:v5 2:v5');
  stage.do(at, { type: 'canary.set', app, release: canary.release, percent: 5 });
  reach(stage, app, '1:v5 101:v4 2:v5');
  stage.do(at, { type: 'canary.promote', app });
  reach(stage, app, '1:v6 2:v6');
});

test('keeps the slugs of both releases through many deploys', () => {
  const { stage, app, at } = trial();
  for (let count = 0; count < 21; count += 1) stage.deploy(at, app, `more ${count}`);
  const found = stage.app(at, app);
  const slugs = [canaryRelease(found), found.releases.values().find(({ label }) => label === 'v3')].map(
    (release) => release?.slug?.id,
  );
  expect([...blobsInReach(at.state.fold.view)]).toEqual(expect.arrayContaining(slugs));
  expect([...slugsInUse(at.state)]).toEqual(expect.arrayContaining(slugs));
});

test('refuses the current release, singletons and volumes, and stops a canary that meets one', () => {
  const { stage, app, at } = trial();
  const start = { type: 'canary.set', app, release: null, percent: 5 } as const;
  expect(refusal(stage, { ...start, release: stage.app(at, app).current })).toContain(
    'v3 is the current release',
  );
  stage.do(at, { type: 'formation.scale', app, updates: [{ type: WEB, quantity: 1 }] });
  stage.do(at, { type: 'formation.singleton', app, process: WEB, on: true });
  expect(refusal(stage, start)).toContain('web is a singleton');
  stage.until('the canary stops', () => !stage.up(app).join().includes('web.101'), 60_000);
  const volume = '00000000-0000-4000-8000-0000000000aa' as VolumeId;
  stage.do(at, {
    type: 'volume.create',
    app,
    volume,
    name: 'data',
    place: { peer: at.peer, copy: '00000000000000c1' },
  });
  stage.do(at, { type: 'volume.ready', app, volume, by: at.peer, copy: '00000000000000c1' });
  stage.run(2_000);
  stage.do(at, { type: 'volume.mount', app, volume, mount: { process: WEB, path: '/app/data' } });
  expect(refusal(stage, start)).toContain('web mounts the volume "data"');
});

test.each(SEEDS)('the cluster keeps its invariants with canaries under random faults, seed %i', (seed) => {
  const sim = new Sim({ seed, peers: 4 });
  for (let turn = 0; turn < 20; turn += 1) {
    sim.clock.after(5_000 + turn * 2_500, () => {
      const peer = sim.peers[turn % sim.peers.length];
      if (peer === undefined || !peer.isRunning()) return;
      for (const app of peer.state.fold.view.apps.keys()) {
        const command: Command =
          turn % 5 === 3
            ? { type: turn % 2 === 0 ? 'canary.abort' : 'canary.promote', app }
            : { type: 'canary.set', app, release: null, percent: 5 + turn * 5 };
        peer.dispatch({
          tag: 'command',
          id: `canary ${turn} ${app}`,
          command,
          context: { user: 'ann@example.com', request: null },
        });
      }
    });
  }
  expect(sim.play().acknowledged).toBeGreaterThan(0);
});
