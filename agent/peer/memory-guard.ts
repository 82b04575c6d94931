import type { Logger } from 'pino';
import { R15 } from '../../src/dynos/life/error-lines.ts';
import type { Logs } from '../../src/interfaces/logs.ts';
import type { Runtime } from '../../src/interfaces/runtime.ts';
import { chooseVictim } from '../../src/lib/limits/out-of-memory.ts';
import type { UsageWatch } from './usage-watch.ts';
import type { PeerLoop } from './peer-loop.ts';
import type { Chore } from '../lib/chores/chore-types.ts';
import type { DynoTails } from './dyno-tails.ts';
import { shedBulk } from '../lib/processes/shed-bulk.ts';

const LOOK_EVERY_MS = 2_000;
const AVAILABLE_MIB_MIN = 64;
/** One low reading may pass by itself. */
const LOW_LOOKS = 2;
/** Checks to skip after each attempt, because the kernel needs time to free a killed dyno's memory. */
const PAUSE_LOOKS = 4;

export type MemoryGuardParts = {
  readonly loop: Pick<PeerLoop, 'state'>;
  readonly usage: Pick<UsageWatch, 'hasUnsized' | 'unsized'>;
  readonly runtime: Pick<Runtime, 'signal'>;
  readonly logs: Pick<Logs, 'append'>;
  readonly tails: Pick<DynoTails, 'onKill'>;
  readonly log: Logger;
  readonly availableMiB: () => number;
};

/**
 * Kills an unsized dyno shortly before the host runs out of memory. The kernel would first drop the code of all programs
 * from its cache, which can stall a host with a slow disk until it has lost its leases.
 */
export function memoryGuard({
  loop,
  usage,
  runtime,
  logs,
  tails,
  log,
  availableMiB,
}: MemoryGuardParts): Chore {
  const isLow = (): boolean => availableMiB() < AVAILABLE_MIB_MIN;
  let lowLooks = 0;
  let hasShed = false;
  return {
    name: 'guard memory',
    watch: () => [loop.state.dynos, loop.state.oneOffs],
    isDue: () => usage.hasUnsized(),
    // The looks are counted to measure time.
    keepsPace: true,
    everyMs: LOOK_EVERY_MS,
    async run() {
      const isShort = isLow();
      hasShed &&= isShort;
      lowLooks = isShort ? lowLooks + 1 : 0;
      if (lowLooks < LOW_LOOKS) return;
      lowLooks = -PAUSE_LOOKS;
      const victim = chooseVictim(await usage.unsized());
      // The kernel may have been faster.
      if (victim === undefined || !isLow()) return;
      // Builds go first, but new ones must not shield a leaking dyno for ever.
      hasShed = !hasShed && shedBulk();
      if (hasShed) {
        log.warn('ending builds and backups to free memory');
        return;
      }
      const { dyno, app, name, usedMiB } = victim;
      const text = `${R15} -> The host ran out of memory, and this dyno used ${Math.round(usedMiB)} MiB`;
      logs.append({ app, source: 'heroku', process: name, text });
      log.warn({ app, dyno: name, usedMiB }, 'killing a dyno to free memory');
      tails.onKill(dyno, usedMiB);
      await runtime.signal(dyno, 'SIGKILL');
    },
  };
}
