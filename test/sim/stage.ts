import { createHash } from 'node:crypto';
import { expect } from 'vitest';
import { phaseOf } from '../../src/dynos/life/life.ts';
import type { AppId, BlobId } from '../../src/ids.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import type { Command, CommandResult } from '../../src/ledger/command.ts';
import type { SimPeer } from './sim-peer.ts';
import { DEFAULT_POLICY } from '../../src/ledger/protection/policy.ts';
import { SimPolicy } from './sim-policy.ts';
import { Sim } from './sim.ts';
import { cutOff } from './strikes-network.ts';
import type { FaultKind } from './faults.ts';

/** A simulated cluster whose only faults are those that the test injects. */
export class Stage {
  readonly sim: Sim;
  /** As in a new cluster. The policy begins with the first volume. */
  hasPolicy = true;
  #asked = 0;
  #policy: SimPolicy | null = null;

  constructor(peers: number, seed = 1, kinds: readonly FaultKind[] = []) {
    this.sim = new Sim({ seed, peers, kinds });
    this.sim.found();
  }

  get peers(): readonly SimPeer[] {
    return this.sim.peers;
  }

  peer(n: number): SimPeer {
    const peer = this.sim.peers[n];
    if (peer === undefined) throw new Error(`There is no peer ${n}`);
    return peer;
  }

  policy(at = this.peer(0)): SimPolicy {
    return (this.#policy ??= new SimPolicy(this.sim, at, DEFAULT_POLICY));
  }

  run(ms: number): void {
    this.sim.run(ms);
  }

  /** Runs until the condition holds and returns the elapsed virtual ms. Fails the test on timeout. */
  until(what: string, isSo: () => boolean, withinMs: number): number {
    const start = this.sim.clock.now;
    while (!isSo()) {
      if (this.sim.clock.now - start > withinMs)
        throw new Error(`Timed out after ${withinMs} ms waiting until: ${what}`);
      this.run(10);
    }
    return this.sim.clock.now - start;
  }

  /** Sends a command to a peer without waiting for the result. */
  ask(at: SimPeer, command: Command, request: string | null = null): () => CommandResult | null {
    if (command.type === 'volume.create' && this.hasPolicy) this.policy(at);
    const id = `stage-${(this.#asked += 1)}`;
    this.sim.workload.asked.set(id, { id, command, at, run: at.run, result: null });
    at.dispatch({ tag: 'command', id, command, context: { user: 'ann@example.com', request } });
    return () => this.sim.workload.asked.get(id)?.result ?? null;
  }

  /** Sends a command to a peer and runs until it succeeds. */
  do(at: SimPeer, command: Command, request: string | null = null): readonly string[] {
    const result = this.ask(at, command, request);
    this.until(`${at.name} answers ${command.type}`, () => result() !== null, 15_000);
    const found = result();
    expect(found).toMatchObject({ ok: true });
    return found?.ok === true ? found.ops : [];
  }

  create(at: SimPeer, name: string): AppId {
    const hex = createHash('sha256').update(`${name} ${at.name}`).digest('hex');
    const app =
      `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-8${hex.slice(17, 20)}-${hex.slice(20, 32)}` as AppId;
    this.do(at, { type: 'app.create', app, name, fallbackName: name });
    return app;
  }

  /** Deploys a slug that every host already has, unless its downloads fail. */
  deploy(
    at: SimPeer,
    app: AppId,
    text = 'one',
    request: string | null = null,
    types: Readonly<Record<string, string>> = {},
  ): readonly string[] {
    const id = createHash('sha256').update(text).digest('hex') as BlobId;
    for (const peer of this.peers.filter((each) => each === at || !each.runtime.faults.failsFetches)) {
      peer.disk.blobs.add(id);
      peer.dispatch({ tag: 'blobs', held: [...peer.disk.blobs].sort() });
    }
    const command = {
      type: 'release.deploy',
      app,
      slug: {
        id,
        bytes: 1_000,
        arch: 'x64',
        stack: 'kith',
        processTypes: { web: 'run web', worker: 'run worker', ...types },
        commit: id.slice(0, 40),
        buildpack: null,
        source: null,
      },
      description: `Deploy ${text}`,
    } as const;
    return this.do(at, command, request);
  }

  /** Creates an app with `web` web dynos and waits until all are up. */
  deployed(name: string, web: number): AppId {
    const at = this.peer(0);
    const app = this.create(at, name);
    this.deploy(at, app);
    this.do(at, { type: 'formation.scale', app, updates: [{ type: 'web', quantity: web }] });
    this.until(`${web} dynos of ${name} are up`, () => this.up(app).length === web, 10_000);
    this.run(2_000);
    return app;
  }

  set(at: SimPeer, app: AppId, key: string, value: number, request: string | null = null): readonly string[] {
    return this.do(at, { type: 'config.patch', app, config: { [key]: Uint8Array.of(value) } }, request);
  }

  value(at: SimPeer, app: AppId, key: string): number | undefined {
    const found = this.app(at, app);
    const release = found.current === null ? undefined : found.releases.get(found.current);
    return release?.config.get(key)?.value?.[0];
  }

  app(at: SimPeer, app: AppId): App {
    const found = at.state.fold.view.apps.get(app);
    if (found === undefined) throw new Error(`${at.name} does not know the app`);
    return found;
  }

  /** The app's dynos that are up on hosts with a running agent, in the form `p1 web.1`. */
  up(app: AppId): string[] {
    return this.peers
      .filter((peer) => peer.isRunning())
      .flatMap((peer) =>
        [...peer.state.dynos.values()]
          .filter((life) => life.slot.app === app && phaseOf(life) === 'up')
          .map((life) => `${peer.name} ${life.slot.type}.${life.slot.index}`),
      )
      .sort();
  }

  starts(peer?: SimPeer): number {
    const peers = peer === undefined ? this.peers : [peer];
    return peers.reduce((sum, { runtime }) => sum + runtime.starts, 0);
  }

  split(side: readonly SimPeer[]): void {
    cutOff(side, { peers: this.peers, network: this.sim.network });
  }

  /** Carries these hosts to a place that is this far from all others. Their links to the others break. */
  carryAway(side: readonly SimPeer[], roundTripMs: number): void {
    const here = side.map(({ peer }) => peer);
    const there = this.peers.map(({ peer }) => peer).filter((peer) => !here.includes(peer));
    this.sim.network.setPath(here, there, { roundTripMs });
    for (const a of here) for (const b of there) this.sim.network.reset(a, b);
  }

  heal(): void {
    this.sim.network.healAll();
  }
}
