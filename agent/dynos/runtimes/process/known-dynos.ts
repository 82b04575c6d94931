import type { DynoId } from '../../../../src/ids.ts';
import type { DynoAddress, RuntimeEvent } from '../../../../src/interfaces/runtime.ts';
import type { DynoRecord, Request, Told } from '../keeper/protocol.ts';
import type { KeeperEvent } from './keeper-client.ts';

type Known = {
  readonly port: number | null;
  readonly ownUid: number | null;
  /** Null until the keeper has started the dyno. */
  record: DynoRecord | null;
  told: Told;
};

const LOOPBACK = '127.0.0.1';

/** Dynos share the host's network. Assumes IPv4 loopback until the keeper reports where the dyno listens. */
export function addressOf({ port, host }: Pick<DynoRecord, 'port' | 'host'>): DynoAddress | null {
  return port === null ? null : { host: host ?? LOOPBACK, port };
}

const NOTHING_TOLD: Told = { seq: 0, listening: false, exited: false };

/** This agent's dynos and the events reported for each, so that a new keeper connection can resume there. */
export class KnownDynos {
  readonly #known = new Map<string, Known>();

  has(dyno: string): boolean {
    return this.#known.has(dyno);
  }

  /** Ports and users that a new dyno must not get. */
  taken(pick: 'port' | 'ownUid'): Set<number> {
    return new Set([...this.#known.values()].map((known) => known[pick]).filter((value) => value !== null));
  }

  /** The ports of dynos that have not exited. */
  livePorts(): Set<number> {
    return new Set([...this.#known.values()].flatMap(({ port, told }) => (told.exited ? [] : (port ?? []))));
  }

  /** Null if the dyno is unknown or has exited. */
  running(dyno: string): DynoRecord | null {
    const known = this.#known.get(dyno);
    return known?.record?.exited === null && !known.told.exited ? known.record : null;
  }

  allRunning(): readonly DynoRecord[] {
    return [...this.#known.keys()].flatMap((dyno) => this.running(dyno) ?? []);
  }

  reserve(dyno: string, port: number | null, ownUid: number | null): void {
    this.#known.set(dyno, { port, ownUid, record: null, told: NOTHING_TOLD });
  }

  started(record: DynoRecord): void {
    const known = this.#known.get(record.dyno);
    if (known !== undefined) known.record = record;
  }

  adopt(record: DynoRecord, seq: number): void {
    const { port, ownUid, listening } = record;
    this.#known.set(record.dyno, {
      port,
      ownUid,
      record,
      told: { seq, listening, exited: false },
    });
  }

  forget(dyno: string): void {
    this.#known.delete(dyno);
  }

  /** Translates a keeper event into runtime events. Ignores unknown dynos. */
  *eventsOf(event: KeeperEvent): Generator<RuntimeEvent> {
    const known = this.#known.get(event.dyno);
    if (known === undefined) return;
    const dyno = event.dyno as DynoId;
    if (event.tag === 'output') {
      known.told = { ...known.told, seq: event.lines.at(-1)?.[0] ?? known.told.seq };
      for (const [seq, timeUs, text] of event.lines) yield { tag: 'output', dyno, seq, timeUs, text };
      return;
    }
    if (event.tag === 'started') {
      yield { tag: 'started', dyno, address: addressOf(event) };
    } else if (event.tag === 'listening') {
      known.told = { ...known.told, listening: true };
      known.record &&= { ...known.record, listening: true, host: event.host ?? null };
      yield { tag: 'listening', dyno, address: { host: event.host ?? LOOPBACK, port: known.port ?? 0 } };
    } else {
      known.told = { ...known.told, exited: true };
      yield { ...event, dyno, outOfMemory: event.outOfMemory ?? false };
    }
  }

  /** Reports dynos missing from `kept` as killed, since they died with the previous keeper. */
  *lost(kept: ReadonlySet<string>): Generator<RuntimeEvent> {
    for (const [dyno, known] of this.#known) {
      // A dyno without a record is still starting, and `start` reports its outcome.
      if (kept.has(dyno) || known.told.exited || known.record === null) continue;
      known.told = { ...known.told, exited: true };
      yield { tag: 'exited', dyno: dyno as DynoId, status: 137, signal: 'SIGKILL', outOfMemory: false };
    }
  }

  followRequest(): Request {
    const told: Record<string, Told> = {};
    for (const [dyno, known] of this.#known) told[dyno] = known.told;
    return { tag: 'follow', told };
  }
}
