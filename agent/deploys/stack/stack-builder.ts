import { rmSync } from 'node:fs';
import type { Readable } from 'node:stream';
import type { Logger } from 'pino';
import { z } from 'zod';
import { replaceFileSync } from '../../../outside/replace.ts';
import { backOffMs, type BackOff } from '../../../src/back-off.ts';
import type { DockerFact } from '../../../src/facts.ts';
import { NoRoom, type RoomNeed } from '../../../src/lib/limits/no-room.ts';
import { hideUrlSecrets } from '../../../src/lib/names/secret-url.ts';
import { plainLine } from '../../../src/lib/text/plain-text.ts';
import { reasonOf } from '../../lib/docker/engine.ts';
import { readSecretFile } from '../../lib/files/secret-file.ts';
import { pause } from '../../lib/waiting/pause.ts';
import type { BuildContainer, BuildJob } from './build-container.ts';

const ATTEMPTS = 4;
/** Short, because a new cluster's first database waits until its hosts succeed or give up. */
const RETRY: BackOff = { firstMs: 15_000, maxMs: 60_000 };
/** Allows for 500 MB at 1 Mbit/s, and an SD card. */
const ATTEMPT_HOURS = 4;
const CAUSE_CHARS_MAX = 300;

const attempts = z.object({
  order: z.string(),
  since: z.number(),
  failures: z.number(),
  cause: z.string(),
  lacked: z
    .object({
      action: z.string(),
      dir: z.string(),
      isInDocker: z.boolean().optional(),
      bytes: z.number(),
      isChore: z.boolean(),
    })
    .optional(),
});
type Attempts = z.infer<typeof attempts>;

export type StackBuilderParts = {
  /** The file that counts attempts across restarts. It exists whenever the container may. */
  readonly path: string;
  readonly container: () => Promise<BuildContainer>;
  readonly onChange: () => void;
  readonly log: Logger;
  readonly retry?: BackOff;
  readonly attemptsMax?: number;
};

type Attempt = (
  container: BuildContainer,
  report: (step: string) => void,
  signal: AbortSignal,
) => Promise<void>;

/** This host's attempts to build an ordered stack, or to renew one. */
export class StackBuilder {
  readonly #parts: StackBuilderParts;
  #attempts: Attempts | null = null;
  #step = 'starting';

  constructor(parts: StackBuilderParts) {
    this.#parts = parts;
    try {
      this.#attempts = attempts.nullable().parse(JSON.parse(readSecretFile(parts.path) ?? 'null'));
    } catch (err) {
      parts.log.info({ err }, 'cannot read the attempts to build the stack');
    }
  }

  /** Null unless this host is building or has given up. */
  get fact(): DockerFact | null {
    if (this.#attempts === null) return null;
    const { order, since, failures, cause } = this.#attempts;
    return failures >= (this.#parts.attemptsMax ?? ATTEMPTS)
      ? { state: 'failed', detail: cause, order }
      : { state: 'building', detail: this.#step, order, since };
  }

  /** The room that the last attempt did not find. */
  get lacked(): RoomNeed | undefined {
    return this.#attempts?.lacked;
  }

  async build(job: BuildJob, store: (packed: Readable) => Promise<void>, signal: AbortSignal): Promise<void> {
    await this.attempt(
      job.order,
      async (container, report, ended) => store(await container.run(job, report, ended)),
      signal,
    );
  }

  /** Ends when `work` has succeeded, no attempt is left, or `signal` aborts. An abort leaves the container running. */
  async attempt(order: string, work: Attempt, signal: AbortSignal): Promise<void> {
    const { container, log, retry = RETRY, attemptsMax = ATTEMPTS } = this.#parts;
    let made: Attempts =
      this.#attempts?.order === order ? this.#attempts : { order, since: Date.now(), failures: 0, cause: '' };
    this.#save(made);
    while (made.failures < attemptsMax && !signal.aborted) {
      const late = AbortSignal.timeout(ATTEMPT_HOURS * 3_600_000);
      try {
        await work(await container(), this.#report, AbortSignal.any([signal, late]));
        return;
      } catch (err) {
        if (signal.aborted) return;
        log.warn({ err }, 'cannot build the stack');
        await this.removeContainer().catch((cause: unknown) =>
          log.info({ err: cause }, 'cannot remove the failed build'),
        );
        const reason = late.aborted
          ? `it took more than ${ATTEMPT_HOURS} hours`
          : err instanceof NoRoom
            ? err.clause
            : reasonOf(err);
        made = {
          ...made,
          failures: made.failures + 1,
          cause: plainLine(hideUrlSecrets(reason), CAUSE_CHARS_MAX),
          lacked: err instanceof NoRoom ? err.need : undefined,
        };
        this.#save(made);
      }
      this.#report(`attempt ${made.failures} of ${attemptsMax} failed: ${made.cause}`);
      if (made.failures < attemptsMax) await pause(backOffMs(retry, made.failures, Math.random()), signal);
    }
  }

  /** Removes what a finished or unwanted build has left. */
  async clear(): Promise<void> {
    if (this.#attempts === null) return;
    await this.removeContainer();
    rmSync(this.#parts.path, { force: true });
    this.#attempts = null;
    this.#report('starting');
  }

  async removeContainer(): Promise<void> {
    await (await this.#parts.container()).remove();
  }

  readonly #report = (step: string): void => {
    this.#step = step;
    this.#parts.onChange();
  };

  #save(made: Attempts): void {
    this.#attempts = made;
    try {
      replaceFileSync(this.#parts.path, JSON.stringify(made));
    } catch (err) {
      // On a full disk, the attempts must still run out.
      this.#parts.log.info({ err }, 'cannot save the attempts to build the stack');
    }
  }
}
