/*
 * Each side compares its files with the sums in its own index, so no contents cross the network, and a difference
 * names the damaged side. The writer leads, in short steps between rounds.
 *
 * A chunk is mended only with data that fits the damaged side's own sums. If the other side lacks such data, both stay
 * as they are. Names and sizes on the holder are mended by an ordinary round, after it has indexed what it really has.
 */
import type { Logger } from 'pino';
import { messageOf, PlatformError } from '../../../../src/errors.ts';
import type { MirrorVerifier } from '../../../../src/interfaces/mirrors.ts';
import {
  type HandoverCheck,
  isWalkDue,
  isWalkNear,
  shortPath,
  skipsVerified,
} from '../../../../src/data/live-copies/plan-verification.ts';
import {
  type DamagedFile,
  FILES_LISTED_MAX,
  type JobProgress,
  type VerificationFact,
  NOT_VERIFIED,
} from '../../../../src/lib/reports/mirror.ts';
import { pause } from '../../../lib/waiting/pause.ts';
import { Semaphore } from '../../../lib/waiting/semaphore.ts';
import { type Pair, type SideName, SIDES } from './pair.ts';
import { newWalk, type Progress, readProgress } from './progress.ts';
import type { Replies } from './requests.ts';
import { LIST_START, MISFIT, type Spot, WALK_START } from './spots.ts';
import { PROBLEM_LENGTH_MAX } from '../../../../src/lib/reports/replica.ts';
import { WalkMeter } from './walk-meter.ts';
import { backOffMs } from '../../../../src/back-off.ts';

export type VerifierParts = {
  /** Runs `work` after a complete round, and before the next. */
  readonly between: <T>(work: (pair: Pair) => Promise<T>) => Promise<T>;
  readonly copies: Readonly<Record<SideName, string>>;
  readonly hosts: Readonly<Record<SideName, string>>;
  readonly closing: AbortSignal;
  readonly log: Logger;
};
type Damage = Replies['list'][number];

/** With one step a second, that is a tenth of the disk's time at most, and three days for a terabyte. */
const SLOW = { limitMs: 100, bytesMax: 4 * 1024 ** 2 };
export const FAST = { limitMs: 200, bytesMax: 1024 ** 3 };
/** Spares SD cards. A restart repeats this much of a walk. */
const SAVE_EVERY_MS = 300_000;
const MEND_EVERY_MS = { fresh: 60_000, old: 3_600_000 };
/** A failed step costs the feed its connection. */
const AGAIN = { firstMs: 15_000, maxMs: 3_600_000 };
/** Lets the app run between two freezes. */
const REPAIR_REST_MS = 200;
/** The app may change a chunk just before the holder needs it. */
const MEND_ATTEMPTS = 3;

export class Verifier implements MirrorVerifier {
  readonly #parts: VerifierParts;
  readonly #mending = new Semaphore(1);
  #progress: Progress | null = null;
  #meter: WalkMeter | null = null;
  /** The length of each side's list of damage, when last seen. */
  readonly #found = { writer: 0, holder: 0 };
  #hasFreshDamage = false;
  #isStepping = false;
  #failures = 0;
  #resent: string | null = null;
  #problem: string | null = null;
  /** These three are monotonic. */
  #savedAt = -Infinity;
  #mendedAt = -Infinity;
  #againAt = -Infinity;

  constructor(parts: VerifierParts) {
    this.#parts = parts;
  }

  get fact(): VerificationFact {
    if (this.#progress === null) return NOT_VERIFIED;
    const { verifiedAt, walk, mended, damaged, hasMoved } = this.#progress;
    const progress = this.#meter?.walk === walk ? this.#meter.shown : null;
    return {
      verifiedAt,
      isRunning: walk !== null,
      mended,
      damaged,
      problem: this.#problem,
      ...(hasMoved === true && { hasMoved }),
      ...(progress && { progress }),
    };
  }

  get hasWork(): boolean {
    if (this.#isStepping || performance.now() < this.#againAt) return false;
    const progress = this.#progress;
    return (
      progress === null ||
      this.#resent !== null ||
      progress.walk !== null ||
      isWalkDue(progress, Date.now()) ||
      this.#isMendDue(progress)
    );
  }

  async step(): Promise<void> {
    this.#isStepping = true;
    try {
      const progress = await this.#load();
      if (this.#resent !== null) {
        this.#report(progress, 'holder', this.#resent);
        progress.walk ??= newWalk(false);
        this.#resent = null;
      }
      if (isWalkDue(progress, Date.now())) progress.walk ??= newWalk(false);
      do await this.#walkOn(progress);
      while (progress.walk?.isUrgent === true);
      if (this.#isMendDue(progress)) await this.#mend(SIDES);
      [this.#problem, this.#failures] = [null, 0];
    } catch (err) {
      if (this.#parts.closing.aborted) return;
      this.#parts.log.warn({ err }, 'failed to verify a live copy');
      this.#problem = messageOf(err).slice(0, PROBLEM_LENGTH_MAX);
      this.#againAt = performance.now() + backOffMs(AGAIN, (this.#failures += 1), Math.random());
    } finally {
      this.#isStepping = false;
    }
  }

  async start(): Promise<number> {
    const walk = newWalk(true);
    (await this.#load()).walk = walk;
    [this.#againAt, this.#savedAt, this.#problem] = [-Infinity, -Infinity, null];
    return walk.startedAt;
  }

  joinIn(): void {
    const progress = this.#progress;
    if (progress !== null && isWalkNear(progress, Date.now())) progress.walk ??= newWalk(false);
  }

  /** A round has replaced a file that the holder had lost. That disk may have more damage. */
  noteResent(path: string): void {
    this.#resent = path;
  }

  mendCopy(): Promise<void> {
    return this.#mend(['holder']);
  }

  async verifyCopy(check: HandoverCheck, onProgress?: (progress: JobProgress) => void): Promise<void> {
    const until = performance.now() + check.withinMs;
    const scope = check.scope === 'names' ? 'names' : 'all';
    const skips = check.scope === 'unverified' && skipsVerified(await this.#load());
    const meter = check.scope === 'all' ? new WalkMeter({ writer: null, holder: WALK_START }) : null;
    let step: Replies['inspect'] = { next: WALK_START, bytes: 0, found: 0 };
    while (step.next !== null && performance.now() < until) {
      const from = step.next;
      step = await this.#parts.between(async (pair) => {
        const reply = await pair.holder({ do: 'inspect', from, scope, ...FAST, skipsVerified: skips });
        await meter?.advance(pair, 'holder', reply.next);
        return reply;
      });
      if (meter?.shown != null) onProgress?.(meter.shown);
    }
    if (step.found === 0) return;
    for (let attempt = 1; ; attempt += 1) {
      await this.mendCopy();
      const shared = new Set(await Array.fromAsync(this.#list('writer'), ({ id }) => id));
      const worse = (await Array.fromAsync(this.#list('holder'))).find(({ id }) => !shared.has(id));
      if (worse === undefined) return;
      if (attempt === MEND_ATTEMPTS)
        throw new PlatformError(
          'conflict',
          `The copy on "${this.#parts.hosts.holder}" is damaged, and Kith cannot mend ${JSON.stringify(worse.path)}`,
          {
            hint: "Check that host's disk, or choose another host",
          },
        );
    }
  }

  async #load(): Promise<Progress> {
    if (this.#progress !== null) return this.#progress;
    const request = { do: 'note', text: null } as const;
    const notes = await this.#parts.between(async (pair) => ({
      writer: await pair.writer(request),
      holder: await pair.holder(request),
    }));
    return (this.#progress ??= readProgress(notes, this.#parts.copies));
  }

  /** The holder gets it too, so that the list of repairs outlives a handover. */
  async #save(): Promise<void> {
    await this.#parts.between(async (pair) => {
      for (const side of SIDES) await pair[side]({ do: 'note', text: JSON.stringify(this.#progress) });
    });
    this.#savedAt = performance.now();
  }

  /** The sides take turns, so even an urgent walk leaves each disk alone for about half of the time. */
  async #walkOn(progress: Progress): Promise<void> {
    const { walk } = progress;
    if (walk === null) return;
    const meter = this.#meter?.walk === walk ? this.#meter : (this.#meter = new WalkMeter(walk));
    for (const side of SIDES) {
      const from = walk[side];
      if (from === null) continue;
      const { next, bytes, found } = await this.#parts.between(async (pair) => {
        const [pace, walkMs] = [walk.isUrgent ? FAST : SLOW, Date.now() - walk.startedAt];
        const reply = await pair[side]({ do: 'inspect', from, scope: 'all', ...pace, walkMs });
        await meter.advance(pair, side, reply.next);
        return reply;
      });
      walk[side] = next;
      if (side === 'holder') walk.bytes += bytes;
      this.#hasFreshDamage ||= found > this.#found[side];
      this.#found[side] = found;
    }
    const isOver = walk.writer === null && walk.holder === null;
    if (isOver || this.#isMendDue(progress)) await this.#mend(SIDES);
    if (isOver && progress.walk === walk) {
      [progress.verifiedAt, progress.bytes, progress.walk] = [walk.startedAt, walk.bytes, null];
      progress.hasMoved = false;
      this.#parts.log.info({ bytes: walk.bytes, damaged: progress.damaged }, 'live copy verified');
    }
    if (isOver || performance.now() - this.#savedAt > SAVE_EVERY_MS) await this.#save();
  }

  #isMendDue({ damaged }: Progress): boolean {
    const sinceMs = performance.now() - this.#mendedAt;
    return this.#hasFreshDamage
      ? sinceMs > MEND_EVERY_MS.fresh
      : damaged.length > 0 && sinceMs > MEND_EVERY_MS.old;
  }

  #mend(sides: readonly SideName[]): Promise<void> {
    return this.#mending.run(this.#parts.closing, async () => {
      const progress = await this.#load();
      const before = JSON.stringify([progress.mended, progress.damaged]);
      for (const side of sides) await this.#mendSide(side, progress);
      if (sides.includes('writer')) [this.#mendedAt, this.#hasFreshDamage] = [performance.now(), false];
      progress.damaged = [...(await this.#damagedOn('writer')), ...(await this.#damagedOn('holder'))];
      if (JSON.stringify([progress.mended, progress.damaged]) !== before) await this.#save();
    });
  }

  async #mendSide(side: SideName, progress: Progress): Promise<void> {
    const { between, closing } = this.#parts;
    const report = ({ path }: Damage): void => this.#report(progress, side, path);
    const misfits: Damage[] = [];
    for await (const damage of this.#list(side)) {
      if (damage.chunk === MISFIT) misfits.push(damage);
      if (damage.chunk < 0) continue;
      const outcome = await between((pair) => pair.mend(side, damage));
      if (outcome === 'mended') report(damage);
      if (side === 'writer') await pause(REPAIR_REST_MS, closing);
    }
    if (side === 'writer' || misfits.length === 0 || !(await between((pair) => pair.rescan()))) return;
    await between(async () => misfits.forEach(report));
  }

  #report(progress: Progress, side: SideName, fullPath: string): void {
    const [host, path] = [this.#parts.hosts[side], shortPath(fullPath)];
    this.#parts.log.warn({ host, path: fullPath }, 'mended a damaged file');
    const others = progress.mended.filter((each) => each.host !== host || each.path !== path);
    progress.mended = [{ host, path, at: Date.now() }, ...others].slice(0, FILES_LISTED_MAX);
  }

  async #damagedOn(side: SideName): Promise<DamagedFile[]> {
    const host = this.#parts.hosts[side];
    const paths = await Array.fromAsync(this.#list(side), ({ path }) => path);
    this.#found[side] = paths.length;
    const files = [...new Set(paths)];
    if (files.length > 0)
      this.#parts.log.error(
        { host, count: files.length, paths: files.slice(0, 100) },
        'damaged files are not mended',
      );
    return files.slice(0, FILES_LISTED_MAX).map((path) => ({ host, path: shortPath(path) }));
  }

  async *#list(side: SideName): AsyncGenerator<Damage> {
    for (let last: Spot | undefined = LIST_START; last !== undefined;) {
      const after: Spot = last;
      const page = await this.#parts.between((pair) => pair[side]({ do: 'list', after }));
      yield* page;
      last = page.at(-1);
    }
  }
}
