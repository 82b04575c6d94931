import assert from 'node:assert/strict';
import { planKeep } from '../../src/api/data/unkept.ts';
import { holdsBack, type OpenOrder } from '../../src/data/volumes/open-orders.ts';
import type { AppId, DynoId, VolumeId } from '../../src/ids.ts';
import type { CommandResult } from '../../src/ledger/command.ts';
import { uuidOf } from '../../src/lib/names/uuid-of.ts';
import type { SimPeer } from './sim-peer.ts';
import { Stage } from './stage.ts';

const EVERY_MS = 20;
/** For each volume. It is long enough for a dyno to start too early. */
const COPY_MS = 2_000;
const PLANS = planKeep(
  'data',
  [
    { folder: '/app', databases: ['a.db'], isWhole: false },
    { folder: '/app/storage', databases: ['b.db'], isWhole: true },
  ],
  'slug',
);

export const KEEP_STEPS = [
  'accepted',
  'asked to mount',
  'half mounted',
  'mounted',
  'stopped',
  'half copied',
  'finished',
] as const;

/**
 * A host that has accepted `volumes:create --from web.1` for two folders. The steps mirror `DataKeeper`, and the peers
 * decide when and where dynos stop and start. The old dyno and its successors add rows for as long as they run.
 * Invariant: a dyno that has one of the volumes has both, with their links, and finds every row in them.
 */
export class KeepStage extends Stage {
  readonly diary: AppId;
  readonly host: SimPeer;
  readonly reached = new Set<(typeof KEEP_STEPS)[number]>(['accepted']);
  /** The rows that dynos have added to the volumes. */
  laterRows = 0;
  readonly #source: DynoId;
  #sourceRows = 1;
  /** The order and the volumes' rows are on disk. The work in progress ends with its agent. */
  #order: OpenOrder | null;
  readonly #rows = new Map<VolumeId, number>();
  #work = { run: -1, mounts: 0, copiedMs: 0 };
  #answer: (() => CommandResult | null) | null = null;

  constructor(seed: number) {
    super(3, seed);
    this.hasPolicy = false;
    const app = (this.diary = this.deployed('diary', 1));
    const host = (this.host = this.peers.find(({ runtime }) => runtime.processes.size > 0)!);
    this.#source = [...host.runtime.processes.keys()][0]!;
    const parts = PLANS.map(({ name, path, data, links }, index) => {
      const [volume, copy] = [uuidOf('volume', name) as VolumeId, String(index).repeat(16)];
      this.do(host, { type: 'volume.create', app, volume, name, links, place: { peer: host.peer, copy } });
      this.do(host, { type: 'volume.ready', app, volume, copy, by: host.peer });
      return { volume, copy, path, data };
    });
    this.#order = { app, dyno: this.#source, type: 'web', parts, isMounted: false, isSaved: false };
    host.runtime.awaitsData = ({ slot }) => this.#order !== null && holdsBack(this.#order, slot);
    const look = (): void => {
      for (const peer of this.peers) this.#write(peer);
      if (this.#order !== null && host.isRunning() && !host.isStalled) this.#keep(this.#order);
      this.sim.clock.after(EVERY_MS, look);
    };
    this.sim.clock.after(EVERY_MS, look);
  }

  #keep(order: OpenOrder): void {
    const { run } = this.host;
    if (this.#work.run !== run) [this.#work, this.#answer] = [{ run, mounts: 0, copiedMs: 0 }, null];
    const isMounted = order.isMounted || this.#mount(order);
    const isSaved = order.isSaved || this.#save(order);
    this.#order = isMounted && isSaved ? null : { ...order, isMounted, isSaved };
    if (this.#order === null) this.reached.add('finished');
  }

  #mount({ app, parts }: OpenOrder): boolean {
    const part = parts[this.#work.mounts];
    if (part === undefined) return true;
    if (this.#answer === null) {
      const mount = { process: 'web', path: part.path };
      this.#answer = this.ask(this.host, { type: 'volume.mount', app, volume: part.volume, mount });
      this.reached.add('asked to mount');
      return false;
    }
    const result = this.#answer();
    if (result !== null) this.#answer = null;
    if (result?.ok === true)
      this.reached.add((this.#work.mounts += 1) < parts.length ? 'half mounted' : 'mounted');
    return false;
  }

  #save({ parts }: OpenOrder): boolean {
    const { runtime } = this.host;
    if (runtime.isAway || runtime.processes.has(this.#source)) return false;
    const copied = parts.slice(0, Math.floor((this.#work.copiedMs += EVERY_MS) / COPY_MS));
    this.reached.add(copied.length === 0 ? 'stopped' : 'half copied');
    for (const { volume } of copied) this.#rows.set(volume, this.#sourceRows);
    return copied.length === parts.length;
  }

  #write(peer: SimPeer): void {
    for (const [dyno, { life }] of peer.runtime.processes) {
      const volumes = life.slot.volumes.toSorted((a, b) => a.name.localeCompare(b.name));
      if (dyno === this.#source) this.#sourceRows += 1;
      // A host that has not heard of the mounts may run a stand-in, whose files are as ephemeral as any dyno's.
      if (dyno === this.#source || (volumes.length === 0 && peer !== this.host)) continue;
      const rows = this.#sourceRows + this.laterRows;
      assert.deepEqual(
        volumes.map(({ volume, path, links }) => [peer.name, path, links, this.#rows.get(volume)]),
        PLANS.map(({ path, links }) => [this.host.name, path, links, rows]),
      );
      for (const { volume } of volumes) this.#rows.set(volume, rows + 1);
      this.laterRows += 1;
    }
  }
}
