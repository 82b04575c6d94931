import { expect, test } from 'vitest';
import type { VolumeId } from '../../src/ids.ts';
import type { Command } from '../../src/ledger/command.ts';
import { runningJob } from '../../src/ledger/restore-points/points.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { mayGiveUp, mayWork } from '../../src/peer/updates/job-fence.ts';
import { WEB } from '../ledger/builders.ts';
import { Stage } from './stage.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 1) }, (_, at) => at + 1);
const volume = '00000000-0000-4000-8000-000000000001' as VolumeId;
const copy = 'a'.repeat(16);
/** A stage takes this many turns of a second. An owner that cannot work tries to give up much sooner. */
const WORK_TURNS = 20;
const PATIENCE_TURNS = 3;

const cases = SEEDS.flatMap((seed) =>
  [2, 3].flatMap((hosts) =>
    (['database', 'bystander'] as const).flatMap((cut) =>
      [5, 30, 60].map((backAt) => ({ seed, hosts, cut, backAt })),
    ),
  ),
);

test.each(cases)(
  'only one owner of a rollback acts: $hosts hosts, the $cut is cut off until $backAt s, seed $seed',
  ({ seed, hosts, cut, backAt }) => {
    const stage = new Stage(hosts, seed);
    stage.hasPolicy = false;
    const [host, other] = [stage.peer(0), stage.peer(1)];
    const [server, app] = [stage.deployed('server', 1), stage.deployed('wiki', 1)];
    const head = {
      id: `job${backAt}`,
      reason: 'return',
      to: 'a',
      user: 'kith',
      at: 0,
      revision: null,
    } as const;
    const places = { apps: [app], servers: [server], peer: other.peer };
    const setup: readonly Command[] = [
      { type: 'volume.create', app: server, volume, name: 'data', place: { peer: host.peer, copy } },
      { type: 'volume.ready', app: server, volume, by: host.peer, copy },
      { type: 'volume.mount', app: server, volume, mount: { process: WEB, path: '/app/data' } },
      { type: 'point.start', job: { ...head, ...places, holds: true, caches: [], staysStopped: false } },
      { type: 'point.advance', id: head.id, from: 'preparing', stage: 'restoring', error: null, saved: {} },
    ];
    for (const command of setup) stage.do(host, command);
    stage.run(3_000);
    const owners = () => stage.peers.filter(({ duties }) => duties.some(({ kind }) => kind === 'point'));
    expect(owners().map(({ name }) => name)).toEqual([host.name]);

    stage.split([cut === 'database' ? host : other]);
    stage.until('both sides have an owner', () => owners().length === 2, 60_000);
    const [worked, waited]: [string[], string[]] = [[], []];
    for (let turn = 0; turn < 120; turn += 1) {
      if (turn === backAt) stage.heal();
      for (const peer of owners()) {
        const job = runningJob(stage.app(peer, app));
        if (job === null) continue;
        const sight = { view: peer.state.fold.view, self: peer.peer, peers: peerStatusesIn(peer.state) };
        const end = { type: 'point.advance', id: job.id, from: job.stage, error: null, saved: {} } as const;
        if (mayWork(sight, job)) {
          expect(stage.up(app), 'no dyno runs during the restore').toEqual([]);
          if (worked.push(peer.name) >= WORK_TURNS) stage.ask(peer, { ...end, stage: 'succeeded' });
        } else if (waited.push(peer.name) >= PATIENCE_TURNS && mayGiveUp(sight, job)) {
          stage.ask(peer, { type: 'formation.scale', app, updates: [{ type: WEB, quantity: 0 }] });
          stage.ask(peer, { ...end, stage: 'broken' });
        }
      }
      stage.run(1_000);
    }
    expect([...new Set(worked)]).toEqual([host.name]);
    expect([stage.app(other, app).restorePoints?.job?.stage, stage.up(app).length]).toEqual(['succeeded', 1]);
  },
);
