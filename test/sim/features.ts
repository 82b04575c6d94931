import { REPLICATION_TYPE, SERVER_COMMAND } from '../../src/lib/databases/takes-orders.ts';
import type {
  AddonId,
  AppId,
  AttachmentId,
  LogDrainId,
  PipelineId,
  ProcessType,
  VolumeId,
} from '../../src/ids.ts';
import { liveAddons } from '../../src/ledger/addons/attachments.ts';
import type { Command } from '../../src/ledger/command.ts';
import { jobIdOf } from '../../src/ledger/jobs/jobs-of.ts';
import { uuidOf } from '../../src/lib/names/uuid-of.ts';
import { sleepsHere } from '../../src/peer/dynos/sleep-part.ts';
import { toJobSpec } from '../../src/dynos/schedule/job-fields.ts';
import { SimJobs } from './sim-jobs.ts';
import { SimMirrors } from './sim-mirrors.ts';
import { SimNotifications } from './sim-notifications.ts';
import { SimRoles } from './sim-roles.ts';
import { SimServers } from './sim-servers.ts';
import type { Stage } from './stage.ts';

type Action = Command | (() => unknown);
export type Feature = {
  readonly on: readonly Action[];
  readonly off: readonly Action[];
  /** Whether the feature is at work. */
  readonly isOn: () => boolean;
};

const WEB = 'web' as ProcessType;
const WORKER = 'worker' as ProcessType;
const SEALED = Uint8Array.of(1);

/** How to turn each feature on and off. Each gets a deployed app with one web dyno. */
export const FEATURES: Readonly<Record<string, (stage: Stage, app: AppId) => Feature>> = {
  address: (stage) => floating(stage, '10.0.9.1', null),
  'app-address': (stage, app) => floating(stage, '10.0.9.2', app),
  autosleep: (stage, app) => ({
    on: [{ type: 'formation.autosleep', app, after: 20 }],
    off: [
      { type: 'formation.autosleep', app, after: 'off' },
      // The router hears of the change a moment later.
      () => stage.peer(0).dispatch({ tag: 'activity', apps: [app] }),
    ],
    isOn: () => stage.peers.some(({ state }) => sleepsHere(state, app)),
  }),
  'health-check': (stage, app) => ({
    on: [
      {
        type: 'check.set',
        app,
        process: WEB,
        setting: { probe: { tag: 'command', command: 'check' }, intervalMs: 2_000 },
      },
    ],
    off: [{ type: 'check.set', app, process: WEB, setting: null }],
    isOn: () =>
      dynosOf(stage, app).some(({ slot }) => slot.checks?.some(({ probe }) => probe.tag === 'command')),
  }),
  singleton: (stage, app) => ({
    on: [
      { type: 'formation.singleton', app, process: WORKER, on: true },
      { type: 'formation.scale', app, updates: [{ type: WORKER, quantity: 1 }] },
    ],
    off: [{ type: 'formation.singleton', app, process: WORKER, on: false }],
    isOn: () => dynosOf(stage, app).some(({ token }) => token !== undefined),
  }),
  canary: (stage, app) => ({
    on: [
      { type: 'canary.set', app, release: null, percent: 5 },
      () => stage.deploy(stage.peer(0), app, 'two'),
    ],
    off: [{ type: 'canary.abort', app }],
    isOn: () => stage.up(app).some((dyno) => dyno.endsWith('web.101')),
  }),
  'release-phase': (stage, app) => ({
    on: [() => stage.deploy(stage.peer(0), app, 'migrating', null, { release: 'migrate' })],
    off: [() => stage.deploy(stage.peer(0), app, 'plain')],
    isOn: () => stage.peers.some((peer) => peer.releaseVolumes().length > 0),
  }),
  pin: (stage, app) => ({
    on: [{ type: 'formation.pin', app, process: WEB, pin: { peer: stage.peer(1).peer, devices: [] } }],
    off: [{ type: 'formation.pin', app, process: WEB, pin: null }],
    isOn: () => stage.app(stage.peer(1), app).pins.has(WEB),
  }),
  maintenance: (stage, app) => ({
    on: [{ type: 'app.update', app, maintenance: true }],
    off: [{ type: 'app.update', app, maintenance: false }],
    isOn: () => stage.app(stage.peer(1), app).maintenance,
  }),
  ports: (stage, app) => {
    const port = { app, protocol: 'udp', first: 5_053 } as const;
    return {
      on: [
        { type: 'port.publish', ...port, process: WEB, count: 1, inside: 7_053, hasProxyProtocol: false },
        { type: 'port.open', app, process: WORKER, number: null },
      ],
      off: [
        { type: 'port.unpublish', ...port },
        { type: 'port.close', app, process: WORKER },
      ],
      isOn: () => stage.app(stage.peer(1), app).ports.size > 0,
    };
  },
  group: (stage, app) => ({
    on: [
      {
        type: 'group.set',
        app,
        group: { id: 'shop', name: 'shop', services: [{ type: WEB, names: ['shop'], ports: [80] }] },
      },
    ],
    off: [{ type: 'group.set', app, group: null }],
    isOn: () => stage.app(stage.peer(1), app).group?.name === 'shop',
  }),
  'log-drain': (stage, app) => {
    const drain = uuidOf('drain', app) as LogDrainId;
    return {
      on: [{ type: 'drain.add', app, drain, token: `d.${drain}`, url: SEALED, addon: null }],
      off: [{ type: 'drain.remove', app, drain }],
      isOn: () => stage.app(stage.peer(1), app).drains.has(drain),
    };
  },
  pipeline: (stage, app) => {
    const pipeline = uuidOf('pipeline', app) as PipelineId;
    return {
      on: [
        { type: 'pipeline.set', pipeline, name: 'pipeline' },
        { type: 'coupling.set', app, coupling: { pipeline, stage: 'staging' } },
      ],
      off: [
        { type: 'coupling.set', app, coupling: null },
        { type: 'pipeline.remove', pipeline },
      ],
      isOn: () => stage.peer(1).state.fold.view.pipelines.has(pipeline),
    };
  },
  addon: (stage, app) => {
    const addon = uuidOf('addon', app) as AddonId;
    const attachment = { id: uuidOf('attachment', app) as AttachmentId, name: 'REDIS' };
    const offer = { service: 'acme-redis', plan: 'mini', prefix: 'REDIS', willSet: [], options: SEALED };
    return {
      on: [{ type: 'addon.create', app, addon, name: 'cache', ...offer, attachment, confirm: null }],
      off: [{ type: 'addon.destroy', app, addon, force: true, reason: null }],
      isOn: () => liveAddons(stage.peer(1).state.fold.view).length > 0,
    };
  },
  job: (stage, app) => {
    const { starts } = new SimJobs(stage.sim);
    const job = jobIdOf('report');
    const spec = toJobSpec({ schedule: '*/5 * * * * *', command: 'report' }, 'forbid');
    return {
      on: [{ type: 'job.add', app, job, spec }],
      off: [{ type: 'job.remove', app, job }],
      isOn: () => starts.some(({ tick, peer }) => tick > peer.now().wall - 10_000),
    };
  },
  notifications: (stage) => ({
    on: [() => new SimNotifications(stage)],
    off: [{ type: 'notify.remove', channel: 'phone' }],
    isOn: () => stage.peer(1).state.fold.view.channels.size > 0,
  }),
  'drained-peer': (stage) => {
    const peer = stage.peer(3);
    return {
      on: [() => peer.dispatch({ tag: 'draining', on: true, lasts: true })],
      off: [() => peer.dispatch({ tag: 'draining', on: false, lasts: true })],
      isOn: () => stage.peer(0).state.facts.get(peer.peer)?.draining === true,
    };
  },
  mirror: (stage, app) => {
    const ref = { app, volume: '00000000-0000-4000-8000-00000000000b' as VolumeId };
    const [voters] = new SimMirrors(stage.sim, [ref.volume]).voters;
    const wish = { peer: null, failover: 'auto' } as const;
    return {
      on: [
        {
          type: 'volume.create',
          ...ref,
          name: 'data',
          place: { peer: stage.peer(0).peer, copy: '1'.repeat(16) },
        },
        () => stage.run(1_000),
        { type: 'volume.mount', ...ref, mount: { process: WEB, path: '/app/data' } },
        { type: 'volume.mirror', ...ref, wish: { ...wish, isOn: true } },
        () =>
          stage.until(
            'the mirror is in sync',
            () => volumeOf(stage, ref)?.mirror?.roles?.isInSync === true,
            120_000,
          ),
      ],
      off: [{ type: 'volume.mirror', ...ref, wish: { ...wish, isOn: false } }],
      isOn: () => stage.peers.some((peer) => voters.stateAt(peer) !== undefined),
    };
  },
  replica: (stage, app) => {
    const at = stage.peer(0);
    const ref = { app, volume: uuidOf('volume', app) as VolumeId };
    const copy = '0'.repeat(16);
    const voters = new SimRoles(stage.sim, new SimServers(stage.sim));
    const wish = { engine: 'postgresql', peer: null, secret: SEALED } as const;
    return {
      on: [
        () => stage.deploy(at, app, 'database', null, { server: SERVER_COMMAND }),
        { type: 'volume.create', ...ref, name: 'data', place: { peer: at.peer, copy } },
        { type: 'volume.ready', ...ref, by: at.peer, copy },
        { type: 'volume.mount', ...ref, mount: { process: 'server', path: '/app/data' } },
        { type: 'port.open', app, process: 'server', number: null },
        { type: 'port.open', app, process: REPLICATION_TYPE, number: null },
        { type: 'formation.scale', app, updates: [{ type: 'server', quantity: 1 }] },
        { type: 'volume.replicate', ...ref, wish: { ...wish, isOn: true } },
        () =>
          stage.until(
            'the follower is in sync',
            () => volumeOf(stage, ref)?.roles?.isInSync === true,
            120_000,
          ),
      ],
      off: [{ type: 'volume.replicate', ...ref, wish: { ...wish, isOn: false } }],
      isOn: () => stage.peers.some((peer) => voters.stateAt(peer) !== undefined),
    };
  },
};

function floating(stage: Stage, address: string, follows: AppId | null): Feature {
  return {
    on: [{ type: 'address.set', address, follows, isSet: true }],
    off: [{ type: 'address.set', address, follows, isSet: false }],
    isOn: () => stage.peers.some((peer) => peer.floating.held.includes(address)),
  };
}

function dynosOf({ peers }: Stage, app: AppId) {
  return peers.flatMap(({ state }) => [...state.dynos.values()]).filter(({ slot }) => slot.app === app);
}

function volumeOf(stage: Stage, { app, volume }: { readonly app: AppId; readonly volume: VolumeId }) {
  return stage.app(stage.peer(0), app).volumes.get(volume);
}
