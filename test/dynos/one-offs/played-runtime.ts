import { PassThrough, type Duplex } from 'node:stream';
import { pino } from 'pino';
import { Changes } from '../../../agent/lib/waiting/changes.ts';
import { Tasks } from '../../../agent/lib/waiting/tasks.ts';
import { OneOffs } from '../../../agent/dynos/one-offs/one-offs.ts';
import type { OneOffFact } from '../../../src/facts.ts';
import type { AppId, DynoId, PeerId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Release } from '../../../src/ledger/releases/release-types.ts';
import type { SlotVolume } from '../../../src/dynos/placement/types.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { Logs } from '../../../src/interfaces/logs.ts';
import type { DynoRuntimeEvent, DynoSpec, Runtime } from '../../../src/interfaces/runtime.ts';
import { testChores } from '../../helpers/chores.ts';
import { OneOffLeases } from '../../../agent/dynos/one-offs/one-off-leases.ts';
import type { View } from '../../../src/ledger/view.ts';

export const release = { id: 'r1', slug: { id: 's1', arch: 'any', processTypes: {} } } as unknown as Release;

/** A fake runtime that records calls and runs nothing. The test controls its dynos. */
export class PlayedRuntime {
  readonly specs: DynoSpec[] = [];
  readonly signals: string[] = [];
  readonly removed: DynoId[] = [];
  readonly internalHost = '127.64.0.1';
  readonly stdio = new PassThrough();
  /** Hooks for a dyno's behaviour when it is started or signalled. */
  onStart: (dyno: DynoId) => void = () => {};
  onSignal: (dyno: DynoId, signal: string) => void = () => {};
  onEvent: (event: DynoRuntimeEvent) => void = () => {};

  async prepare(): Promise<void> {}

  async start(spec: DynoSpec): Promise<void> {
    this.specs.push(spec);
    this.onEvent({ tag: 'started', dyno: spec.dyno, address: null });
    this.onStart(spec.dyno);
  }

  async attach(dyno: DynoId): Promise<Duplex> {
    if (this.removed.includes(dyno)) throw new Error('there is no such dyno');
    return this.stdio;
  }

  async signal(dyno: DynoId, signal: string): Promise<void> {
    this.signals.push(signal);
    this.onSignal(dyno, signal);
  }

  async remove(dyno: DynoId): Promise<void> {
    this.removed.push(dyno);
  }

  exit(dyno: DynoId, status: number | null, signal: string | null = null): void {
    this.onEvent({ tag: 'exited', dyno, status, signal, outOfMemory: false });
  }
}

export type Stage = {
  readonly positions: ReadonlyMap<DynoId, number>;
  readonly runtime: PlayedRuntime;
  readonly oneOffs: OneOffs;
  /** Puts the app in the host's view. */
  readonly learn: (app: App) => void;
  readonly published: (readonly OneOffFact[])[];
  /** The volumes that one-off dynos mount. */
  volumes: readonly SlotVolume[];
  /** Log lines such as `heroku[run.1]: text`, with the actual dyno numbers. */
  readonly lines: string[];
};

export function openStage(mayRemove = async () => true): Stage {
  const log = pino({ level: 'silent' });
  const runtime = new PlayedRuntime();
  const published: (readonly OneOffFact[])[] = [];
  const lines: string[] = [];
  const positions = new Map<DynoId, number>();
  const stage = { runtime, positions, published, lines, volumes: [] as readonly SlotVolume[] };
  const changes = new Changes();
  const chores = testChores();
  chores.follow(changes);
  let apps = new Map<AppId, App>();
  const learn = (app: App): void => {
    apps = new Map([[app.id, app]]);
    changes.announce();
  };
  const oneOffs = new OneOffs({
    view: () => ({ apps, stacks: new Map() }) as unknown as View,
    mayRemove,
    container: () => ({}),
    self: '12D3KooWa' as PeerId,
    runtime: runtime as unknown as Runtime,
    blobs: { has: () => true, fetch: async () => {}, path: (id: string) => id } as unknown as Blobs,
    logs: {
      append: ({ source, process, text }: Parameters<Logs['append']>[0]) =>
        lines.push(`${source}[${process}]: ${text}`),
      lose() {},
    } as unknown as Logs,
    positions: {
      advance: (dyno, seq) => {
        positions.set(dyno, seq);
        return 0;
      },
      forget: (dyno) => positions.delete(dyno),
    },
    chores,
    tasks: new Tasks(log),
    log,
    when: changes.when,
    leases: new OneOffLeases({
      dispatch() {},
      whyUnleased: () => ({ text: 'Too few peers', isNormal: false }),
      files: { path: (dyno) => dyno, read: () => 0, extend() {}, async remove() {} },
    }),
    onUnmounted() {},
    holders: () => [],
    environment: () => ({}),
    volumesOf: () => stage.volumes,
    mountOf: ({ volume, copy, path }) => ({ source: `/volumes/${volume}.${copy}`, path }),
    publish: (list) => {
      published.push(list);
      changes.announce();
    },
  });
  runtime.onEvent = (event) => oneOffs.onRuntime(event);
  return Object.assign(stage, { oneOffs, learn });
}
