import { setTimeout as sleep } from 'node:timers/promises';
import type { AppAnswer } from '../../../scripts/lib/app-request.ts';
import { eventually } from '../../helpers/eventually.ts';
import { STORES } from './furnish.ts';

type Ask = (app: string, path: string) => Promise<AppAnswer>;
type Lane = {
  readonly app: string;
  /** Empty for a page that needs no store. */
  readonly store: string;
  readonly acknowledged: number[];
  /** These three count since the last report. */
  asked: number;
  failures: string[];
  pauseMsMax: number;
};

const EVERY_MS = 250;
const SOON = { withinMs: 180_000, everyMs: EVERY_MS };

/** Writes numbers to each store of a furnished cluster, and remembers those that were acknowledged. */
export class Writer implements AsyncDisposable {
  readonly #ask: Ask;
  readonly #lanes: readonly Lane[] = [{ app: 'shop', store: '' }, ...STORES].map((each) => ({
    ...each,
    acknowledged: [],
    asked: 0,
    failures: [],
    pauseMsMax: 0,
  }));
  readonly #writing: Promise<unknown>;
  #isOver = false;

  constructor(ask: Ask) {
    this.#ask = ask;
    this.#writing = Promise.all(this.#lanes.map((lane) => this.#write(lane)));
  }

  /** Waits until every store has acknowledged a write that began after this call. */
  async more(): Promise<void> {
    for (const lane of this.#lanes) {
      const goal = lane.acknowledged.length + 2;
      await eventually(() => {
        if (lane.acknowledged.length >= goal) return true;
        throw new Error(`${nameOf(lane)} takes no writes: ${lane.failures.at(-1)}`);
      }, SOON);
    }
  }

  /** The failed requests and the longest pause of each store since the last report. */
  report(): string {
    const lines = this.#lanes.map((lane) => {
      const { failures, asked, pauseMsMax } = lane;
      const causes = [...new Set(failures)].map((cause) => `\n    ${cause}`).join('');
      return `  ${nameOf(lane)}: ${failures.length} of ${asked} failed, longest pause ${(pauseMsMax / 1_000).toFixed(1)} s${causes}`;
    });
    for (const lane of this.#lanes) Object.assign(lane, { asked: 0, failures: [], pauseMsMax: 0 });
    return lines.join('\n');
  }

  /** The acknowledged writes that their store does not have. */
  async lost(): Promise<readonly string[]> {
    await this.more();
    const lost = [];
    for (const lane of this.#lanes.filter(({ store }) => store !== '')) {
      const expected = [...lane.acknowledged];
      const stored = await eventually(async () => {
        const { status, body } = await this.#ask(lane.app, `/${lane.store}`);
        return status === 200 ? new Set(body.split('\n').map(Number)) : null;
      }, SOON);
      lost.push(
        ...expected.filter((number) => !stored.has(number)).map((number) => `${nameOf(lane)}: ${number}`),
      );
    }
    return lost;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    await this.#writing;
  }

  async #write(lane: Lane): Promise<void> {
    let since = performance.now();
    for (let number = 1; !this.#isOver; number += 1) {
      const { status, body } = await this.#ask(
        lane.app,
        lane.store === '' ? '/' : `/${lane.store}/${number}`,
      );
      lane.asked += 1;
      lane.pauseMsMax = Math.max(lane.pauseMsMax, performance.now() - since);
      if (status === 200) lane.acknowledged.push(number);
      else lane.failures.push(`${status} ${body.replaceAll(/\s+/g, ' ').slice(0, 140)}`);
      await sleep(EVERY_MS);
      if (status === 200) since = performance.now();
    }
  }
}

function nameOf({ app, store }: Lane): string {
  return `${store || 'page'} of ${app}`;
}
