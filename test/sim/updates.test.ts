import { expect, test } from 'vitest';
import type { BackupId, BlobId, ReleaseId, VolumeId } from '../../src/ids.ts';
import type { Command } from '../../src/ledger/command.ts';
import { runningJob } from '../../src/ledger/restore-points/points.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { requestOf, stepUpdate } from '../../src/peer/updates/step-update.ts';
import { WEB } from '../ledger/builders.ts';
import { Random } from './random.ts';
import type { SimPeer } from './sim-peer.ts';
import { Stage } from './stage.ts';
import { FallbackStage } from './fallback-stage.ts';

const SEEDS = Array.from({ length: Number(process.env['KITH_SIM_SEEDS'] ?? 4) }, (_, at) => at + 1);
const volume = '00000000-0000-4000-8000-000000000001' as VolumeId;
const backup = '00000001' as BackupId;
const NO_VARS = { open: () => expect.unreachable() };
const request = '00000000-0000-4000-8000-000000000002';

test.each(
  SEEDS.flatMap((seed) => [
    { seed, isBegun: false },
    { seed, isBegun: true },
  ]),
)(
  'across splits, an update with errors stays, unless an older agent has begun its restore: %o',
  ({ seed, isBegun }) => {
    const [stage, random] = [new Stage(3, seed), new Random(seed)];
    const [host, app] = [stage.peer(0), stage.deployed('wiki', 1)];
    const current = (): ReleaseId => stage.app(host, app).current as ReleaseId;
    const [from, copy] = [current(), 'a'.repeat(16)];
    const archive = stage.app(host, app).releases.get(from)?.slug?.id as BlobId;
    const volumes = [{ volume, backup, mount: { type: WEB, path: '/app/data' } }];
    const finish = (id: string): Command => {
      const saved = { [app]: { release: current(), types: [], volumes, databases: [] } };
      return { type: 'point.advance', id, from: 'preparing', stage: 'succeeded', error: null, saved };
    };
    const head = {
      id: 'a',
      reason: 'update',
      to: null,
      apps: [app],
      user: 'kith',
      at: 0,
      revision: null,
    } as const;
    const trial = { request, from, point: 'a', backups: [], notes: [] };
    const setup: readonly Command[] = [
      { type: 'volume.create', app, volume, name: 'data', place: { peer: host.peer, copy } },
      { type: 'volume.ready', app, volume, by: host.peer, copy },
      { type: 'volume.mount', app, volume, mount: { process: WEB, path: '/app/data' } },
      { type: 'volume.backup', app, volume, backup, kept: { peer: host.peer, archive, bytes: 1 } },
      {
        type: 'point.start',
        job: { ...head, holds: true, caches: [], staysStopped: false, isUnattended: true },
      },
      finish('a'),
      { type: 'image.trial', app, trial: { ...trial, state: 'watching' } },
    ];
    for (const command of setup) stage.do(host, command);
    stage.deploy(host, app, 'two', request);
    stage.run(15_000);
    expect(stage.up(app)).toHaveLength(1);
    const broken = current();
    const failure = { cause: 'errors', reason: 'It answers 500' };
    stage.do(host, { type: 'image.trial', app, trial: { ...trial, state: 'kept' } });
    stage.do(host, { type: 'release.outcome', app, release: broken, launch: { isCanary: false, failure } });
    const begun = { ...trial, state: 'restoring', hasServed: true, restores: [volume] } as const;
    if (isBegun) stage.do(host, { type: 'image.trial', app, trial: begun });

    let isConverted = true;
    const work = (peer: SimPeer): void => {
      const has = (kind: string): boolean => peer.duties.some((duty) => duty.kind === kind);
      const seen = stage.app(peer, app);
      const command = stepUpdate(
        peer.state.fold.view,
        seen,
        peerStatusesIn(peer.state),
        peer.now().wall,
        NO_VARS,
      );
      if (has('trial') && command !== null) stage.ask(peer, command, requestOf(command));
      // The volume's host does the work of the job.
      const job = runningJob(seen);
      if (peer !== host || job === null) return;
      expect(stage.up(app), 'no dyno runs during the restore').toEqual([]);
      isConverted = false;
      stage.ask(peer, finish(job.id));
    };
    for (let turn = 0; turn < 40; turn += 1) {
      if (turn % 4 === 0) stage.heal();
      if (turn % 4 === 0 && turn < 24) stage.split([random.pick(stage.peers) ?? host]);
      for (const peer of stage.peers) work(peer);
      stage.run(4_000);
      if (current() === broken) isConverted ||= stage.up(app).length > 0;
      else expect(isConverted, 'the old image has converted data').toBe(false);
    }
    const { imageTrial, releases } = stage.app(host, app);
    const isOld = releases.get(current())?.slug?.id === archive;
    expect([imageTrial?.state, isOld, isConverted, stage.up(app).length]).toEqual(
      isBegun ? ['undone', true, false, 1] : ['kept', false, true, 1],
    );
    expect(imageTrial?.notes.join()).toContain('kith rollback');
  },
);

test.each(['crash', 'late', 'errors'] as const)(
  'an update without a volume is held back and then discarded: %s',
  (flaw) => {
    const stage = new FallbackStage(3);
    const { at, id: app } = stage;
    const trial = { request, from: stage.newest.id, backups: [], notes: [], state: 'watching' } as const;
    stage.do(at, { type: 'image.trial', app, trial });
    stage.deploy(at, app, flaw, request, { web: flaw, worker: flaw });
    if (flaw !== 'crash') stage.do(at, { type: 'image.trial', app, trial: { ...trial, state: 'kept' } });
    for (let turn = 0; turn < 300 && stage.shop.imageTrial?.state !== 'undone'; turn += 1) {
      for (const peer of stage.peers.filter(({ duties }) => duties.some(({ kind }) => kind === 'trial'))) {
        const { state } = peer;
        const command = stepUpdate(
          state.fold.view,
          stage.app(peer, app),
          peerStatusesIn(state),
          peer.now().wall,
          NO_VARS,
        );
        if (command !== null) stage.ask(peer, command, requestOf(command));
      }
      stage.run(1_000);
    }
    stage.reach('live');
    expect([stage.newest.cause, ...stage.running()]).toEqual(['rollback', 'web.1 good 1', 'worker.1 good 1']);
  },
);
