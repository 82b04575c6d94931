import type { Logger } from 'pino';
import type { BackOff } from '../../../../../src/back-off.ts';
import { UNTIL_STUCK } from '../../../../lib/chores/chore-types.ts';
import type { Chores } from '../../../../lib/chores/chores.ts';
import { pause } from '../../../../lib/waiting/pause.ts';
import { unlessAborted } from '../../../../lib/waiting/unless-aborted.ts';

const CHECK_EVERY_MS = 2_000;
/** Most rescans finish within this time and are not worth reporting. */
const QUIET_MS = 10_000;
const RETRY: BackOff = { firstMs: 5_000, maxMs: 3_600_000 };
/** A rescan reads all file metadata on the disk, so pause for this multiple of its duration before the next. */
const REST_SHARE = 3;

type Options = {
  readonly hasLostCount: () => Promise<boolean>;
  readonly recount: () => Promise<unknown>;
  /** Called when enforcement of disk limits stops or resumes. */
  readonly onChange: (holds: boolean) => void;
  /** Whether limits were last reported as enforced. */
  readonly holds: boolean;
  readonly chores: Chores;
  readonly log: Logger;
};

/**
 * Starts a btrfs rescan when quota data becomes inconsistent, which any container removal can cause. btrfs enforces no
 * disk limits until the rescan finishes, so a long one is reported.
 */
export function watchQuotas(options: Options): void {
  const { chores, log } = options;
  let { holds } = options;
  let lostAt: number | null = null;
  let restUntil = 0;
  const rescan = chores.keep({
    name: 'rescan btrfs quotas',
    isDue: () => lostAt !== null,
    untilNotDue: true,
    retry: RETRY,
    withinMs: UNTIL_STUCK,
    async run(signal) {
      if (restUntil > performance.now()) await pause(restUntil - performance.now(), signal);
      if (lostAt === null || signal.aborted) return;
      const begun = performance.now();
      // Shutdown must not wait: a rescan continues without the agent.
      await unlessAborted(options.recount(), signal).finally(() => {
        restUntil = performance.now() + (performance.now() - begun) * REST_SHARE;
      });
      log.info({ tookMs: Math.round(performance.now() - begun) }, 'rescanned inconsistent btrfs quotas');
    },
  });
  const tell = (isEnforced: boolean): void => {
    if (isEnforced === holds) return;
    holds = isEnforced;
    if (holds) log.warn({ holds }, 'disk limits are enforced again');
    else log.warn({ holds }, 'disk limits are not enforced: btrfs quotas are inconsistent');
    options.onChange(holds);
  };
  chores.keep({
    name: 'check disk quotas',
    firstMs: CHECK_EVERY_MS,
    everyMs: CHECK_EVERY_MS,
    async run() {
      const before = lostAt;
      lostAt = (await options.hasLostCount()) ? (before ?? performance.now()) : null;
      if (lostAt !== before) rescan.wake();
      if (lostAt === null || performance.now() - lostAt >= QUIET_MS) tell(lostAt === null);
    },
  });
}
