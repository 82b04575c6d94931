import { lstat, readdir } from 'node:fs/promises';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import { peerRef } from '../../src/api/peer-names.ts';
import { KITH_USER } from '../../src/ledger/events/actor.ts';
import { lostMsOf, measuredSpanText } from '../../src/ledger/events/lost-writes.ts';
import { copyOfKept } from '../../src/api/data/kept-copy.ts';
import { keptFolders } from '../lib/files/disk-copies.ts';

export const LOSS_LOOK_MS = 10_000;
const WALK_MS = 30 * 60_000;

type Ledger = Pick<LocalPeer, 'self' | 'view' | 'command'>;

/** After a takeover, only the former host can tell how long it went on writing. This records that in the timeline. */
export class LostWrites {
  readonly #ledger: Ledger;
  readonly #dataDir: string;
  /** A walk visits every file, so each agent tries a folder once. */
  readonly #tried = new Set<string>();
  /** A hung disk must not collect calls. */
  #isBusy = false;

  constructor(ledger: Ledger, dataDir: string) {
    this.#ledger = ledger;
    this.#dataDir = dataDir;
  }

  async look(closing: AbortSignal): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    await this.#measure(closing).finally(() => (this.#isBusy = false));
  }

  async #measure(closing: AbortSignal): Promise<void> {
    const [{ self }, view] = [this.#ledger, this.#ledger.view()];
    const unmeasured = view.timeline.failover.filter(
      ({ loss }) => loss?.host === self && lostMsOf(view.timeline, loss.copy) === null,
    );
    if (unmeasured.length === 0) return;
    for (const folder of await keptFolders(this.#dataDir)) {
      const copy = copyOfKept(folder);
      const entry = unmeasured.find((each) => each.loss?.copy === copy);
      if (entry?.loss === undefined || this.#tried.has(copy)) continue;
      const { loss, hlc, app = null } = entry;
      // A host without a clock battery may not know the time yet.
      if (Date.now() < hlc.ms) continue;
      this.#tried.add(copy);
      const signal = AbortSignal.any([closing, AbortSignal.timeout(WALK_MS)]);
      const ms = Math.max(
        0,
        Math.ceil((await lastChange(Buffer.from(folder.path), Date.now(), signal)) - loss.asOf),
      );
      const text = `${peerRef(view, self).name} has set aside its files from before the takeover. The volume lacks ${measuredSpanText(ms)}`;
      await this.#ledger.command(
        { type: 'event.note', about: app, text, lost: { copy, ms } },
        { user: KITH_USER, request: null },
      );
    }
  }
}

/** Ignores times after `until`, which a program has made up. Paths are bytes, because names need not be UTF-8. */
async function lastChange(path: Buffer, until: number, signal: AbortSignal): Promise<number> {
  signal.throwIfAborted();
  const stats = await lstat(path);
  let latest = stats.mtimeMs <= until ? stats.mtimeMs : 0;
  if (!stats.isDirectory()) return latest;
  for (const name of await readdir(path, 'buffer'))
    latest = Math.max(latest, await lastChange(Buffer.concat([path, Buffer.from('/'), name]), until, signal));
  return latest;
}
