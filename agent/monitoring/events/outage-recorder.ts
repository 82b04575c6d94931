import { readFile } from 'node:fs/promises';
import { dequal } from 'dequal';
import type { Logger } from 'pino';
import { z } from 'zod';
import { overwriteDurably, replaceFile, SECTOR_BYTES } from '../../../outside/replace.ts';
import { afterWrite, dueAbsences } from '../../../src/monitoring/events/outbox.ts';
import { BEAT_MS } from '../../../src/ledger/events/absences.ts';
import {
  startOutages,
  stepOutages,
  toSaved,
  type OutageState,
  type SavedOutages,
} from '../../../src/monitoring/events/step-outages.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Outages, UnrecordedOutages } from '../../../src/interfaces/outages.ts';
import { peer } from '../../../src/ledger/body-fields.ts';
import { KITH_USER } from '../../../src/ledger/events/actor.ts';
import { absenceShape } from '../../../src/ledger/events/event-area.ts';
import { momentShape } from '../../../src/monitoring/metrics/history.ts';
import { thisMoment } from '../lib/this-moment.ts';
import { unlessLate } from '../../lib/waiting/unless-late.ts';
import type { KeptChore } from '../../lib/chores/chore-types.ts';
import type { Chores } from '../../lib/chores/chores.ts';

const LOOK_MS = 2_000;
/** A host first gets time to learn that it was removed, or that its disk is an old copy. */
const FIRST_WRITE_MS = 10_000;
const CLOSE_MS_MAX = 3_000;

const fileShape = z.object({
  owner: z.string(),
  last: momentShape.extend({ isClean: z.boolean() }),
  away: z.array(z.object({ host: peer, since: z.number() })),
  outbox: z.object({ waiting: z.array(absenceShape), debtMs: z.record(z.string(), z.number()) }),
});

type Parts = {
  readonly localPeer: LocalPeer;
  readonly chores: Chores;
  readonly clusterNews: () => readonly unknown[];
  readonly log: Logger;
  readonly path: string;
  /** `doctor` already reports a disk that takes no data. */
  readonly isDiskWritable: () => boolean;
};

/** The shell of `src/monitoring/events/step-outages.ts`. Disposing notes that the agent stopped cleanly. */
export class OutageRecorder implements Outages, AsyncDisposable {
  readonly #parts: Parts;
  #state: OutageState | null = null;
  #saved: SavedOutages | null = null;
  #chore: KeptChore | undefined;
  #writeAt = 0;
  /** The file fills exactly one sector, so that the beat of each minute can overwrite it. */
  #isOneSector = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  async start(): Promise<this> {
    const { localPeer, chores, clusterNews } = this.#parts;
    const saved = await this.#load();
    this.#state = startOutages(
      { host: localPeer.self, run: localPeer.run },
      saved,
      localPeer.peers(),
      thisMoment(),
    );
    this.#writeAt = performance.now() + FIRST_WRITE_MS;
    this.#chore = chores.keep({
      name: 'record outages',
      watch: clusterNews,
      everyMs: () => this.#restMs(),
      retry: { firstMs: FIRST_WRITE_MS, maxMs: BEAT_MS },
      run: () => this.#look(),
    });
    return this;
  }

  unrecorded(): UnrecordedOutages {
    const by = this.#parts.localPeer.self;
    return {
      away: this.#state?.watch.away.filter(({ isConfirmed, backAt }) => isConfirmed && backAt === null) ?? [],
      reports: this.#state?.outbox.waiting.map((absence) => ({ ...absence, by })) ?? [],
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const stopped = this.#chore?.stop();
    if (this.#state === null || !this.#parts.isDiskWritable()) return;
    const saving = Promise.resolve(stopped)
      .then(() => this.#state && this.#save(toSaved({ ...this.#state, now: thisMoment() }, true)))
      .catch((err: unknown) => this.#parts.log.warn({ err }, 'cannot note the clean stop'));
    await unlessLate(saving, CLOSE_MS_MAX);
  }

  #restMs(): number {
    const [state, saved] = [this.#state, this.#saved];
    if (state === null || saved === null) return BEAT_MS;
    const isSettling = state.watch.away.some(({ backAt }) => backAt !== null);
    if (isSettling || dueAbsences(state.outbox).length > 0) return LOOK_MS;
    return Math.max(LOOK_MS, BEAT_MS - Math.abs(state.now.wallMs - saved.last.wallMs));
  }

  async #look(): Promise<void> {
    const { localPeer, isDiskWritable } = this.#parts;
    // A removed host and the copy of a data directory have left the mesh, so all others look down.
    const isMember = localPeer.view().members.get(localPeer.self)?.state === 'member';
    if (this.#state === null || !isMember || localPeer.twins().copyOf !== null) return;
    const state = stepOutages(this.#state, localPeer.peers(), thisMoment());
    this.#state = state;
    if (!isDiskWritable()) return;
    const next = toSaved(state, false);
    if (isWorthSaving(this.#saved, next)) await this.#save(next);
    const absences = dueAbsences(state.outbox);
    if (performance.now() < this.#writeAt || absences.length === 0) return;
    await localPeer.command({ type: 'outage.record', absences }, { user: KITH_USER, request: null });
    this.#state = { ...state, outbox: afterWrite(state.outbox, absences) };
    await this.#save(toSaved(this.#state, false));
  }

  async #save(saved: SavedOutages): Promise<void> {
    const { path } = this.#parts;
    const text = JSON.stringify({ owner: this.#owner(), ...saved }).padEnd(SECTOR_BYTES);
    const [wasOneSector, isOneSector] = [this.#isOneSector, Buffer.byteLength(text) === SECTOR_BYTES];
    this.#isOneSector = false;
    const replace = (): Promise<void> => replaceFile(path, text);
    if (wasOneSector && isOneSector) await overwriteDurably(path, text).catch(replace);
    else await replace();
    this.#isOneSector = isOneSector;
    this.#saved = saved;
  }

  async #load(): Promise<SavedOutages | null> {
    try {
      const { owner, ...saved } = fileShape.parse(JSON.parse(await readFile(this.#parts.path, 'utf8')));
      return owner === this.#owner() ? saved : null;
    } catch (err) {
      if ((err as NodeJS.ErrnoException).code !== 'ENOENT')
        this.#parts.log.warn({ err }, 'cannot read how the last agent ended');
      return null;
    }
  }

  /** The restart after a join or a restore is not an outage of the new cluster. */
  #owner(): string {
    const { localPeer } = this.#parts;
    return `${localPeer.view().cluster}/${localPeer.self}`;
  }
}

function isWorthSaving(saved: SavedOutages | null, next: SavedOutages): boolean {
  if (saved === null || Math.abs(next.last.wallMs - saved.last.wallMs) >= BEAT_MS - LOOK_MS) return true;
  return !dequal(saved.outbox.waiting, next.outbox.waiting);
}
