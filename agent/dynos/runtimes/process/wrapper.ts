import { readScript } from '../../../../outside/read-script.ts';

const WRAPPER = readScript(import.meta.dirname, 'wrapper.sh');

/**
 * @param processesMax null for no limit
 * @param ending `wait` for dynos without a client, which lets their processes shut down gracefully
 */
export function wrapperArgv(
  processesMax: number | null,
  profiles: 'profiles' | 'bare',
  ending: 'exec' | 'wait',
): [string, ...string[]] {
  return ['/bin/bash', '-c', WRAPPER, 'bash', String(processesMax ?? 0), profiles, ending];
}
