import { readScript } from '../../../../outside/read-script.ts';
import { GIVE_WAY, type DynoRank } from '../../../../src/lib/limits/give-way.ts';

const WRAPPER = readScript(import.meta.dirname, 'wrapper.sh');

/**
 * @param processesMax null for no limit
 * @param ending `wait` for dynos without a client, which lets their processes shut down gracefully
 */
export function wrapperArgv(
  processesMax: number | null,
  profiles: 'profiles' | 'bare',
  ending: 'exec' | 'wait',
  rank: DynoRank = 'app',
): [string, ...string[]] {
  return [
    '/bin/bash',
    '-c',
    WRAPPER,
    'bash',
    String(processesMax ?? 0),
    profiles,
    ending,
    String(GIVE_WAY[rank].score),
  ];
}
