import type { Freezer } from '../../../../src/interfaces/freezer.ts';
import { PauseError } from '../../../../src/interfaces/pause-error.ts';
import type { FeedLink, Source } from '../feed-link.ts';
import { type Ask, parseReply } from './requests.ts';
import type { Spot } from './spots.ts';

export type SideName = 'writer' | 'holder';
export const SIDES = ['writer', 'holder'] as const;

const FREEZE_MS = 4000;

/** Both sides of one volume between two rounds, when their indexes describe the same instant. */
export class Pair {
  readonly #link: FeedLink;
  readonly #part: number;
  readonly #files: Source['files'];
  readonly #freeze: (limitMs: number) => ReturnType<Freezer['freeze']>;

  constructor(
    link: FeedLink,
    part: number,
    files: Source['files'],
    freeze: (limitMs: number) => ReturnType<Freezer['freeze']>,
  ) {
    this.#link = link;
    this.#part = part;
    this.#files = files;
    this.#freeze = freeze;
  }

  readonly writer: Ask = (request) =>
    this.#link.inTurn(() => this.#files.call('verify', request)) as Promise<never>;

  readonly holder: Ask = async (request) =>
    parseReply(
      request,
      await this.#link.wire.ask({ tag: 'verify', part: this.#part }, Buffer.from(JSON.stringify(request))),
    );

  /** Mends a chunk from the other side. It is `mended` only once the disk has returned the right data. */
  async mend(side: SideName, spot: Spot): Promise<'whole' | 'mended' | 'damaged'> {
    const [here, there] = side === 'writer' ? [this.writer, this.holder] : [this.holder, this.writer];
    if ((await here({ do: 'read', spot })).state === 'whole') return 'whole';
    const data = await here({ do: 'plan', spot, other: await there({ do: 'read', spot }) });
    if (data !== null && side === 'holder') await here({ do: 'write', spot, data, until: null });
    else if (data !== null) await this.#link.inTurn(() => this.#writeFrozen(spot, data));
    return (await here({ do: 'read', spot })).state === 'whole' ? 'mended' : 'damaged';
  }

  /** Lets the holder index the names that it really has, so that the next round sends the rest. False while it is being read. */
  async rescan(): Promise<boolean> {
    const { wire } = this.#link;
    const isAccepted = (await wire.ask({ tag: 'rescan', part: this.#part })).toString() === 'true';
    if (isAccepted) wire.close();
    return isAccepted;
  }

  /** The freeze keeps the app from writing between the last look at the file and the repair. */
  async #writeFrozen(spot: Spot, data: string): Promise<void> {
    const until = Number(process.hrtime.bigint()) / 1e6 + FREEZE_MS / 2;
    try {
      await using freeze = await this.#freeze(FREEZE_MS);
      const isWritten = await this.#files.call('verify', { do: 'write', spot, data, until });
      if (!(await freeze.thaw()) && isWritten === true) await this.#files.call('suspect', spot.id);
    } catch (error) {
      if (!(error instanceof PauseError)) throw error;
    }
  }
}
