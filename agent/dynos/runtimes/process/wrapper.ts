import { readScript } from '../../../../outside/read-script.ts';

const WRAPPER = readScript(import.meta.dirname, 'wrapper.sh');

/** The wrapper's input on descriptor 4. NUL is a safe separator, because names and values cannot contain it. */
export function wrapperInput(env: Readonly<Record<string, string>>, command: string): string {
  const pairs = Object.entries(env).map(([name, value]) => `${name}=${value}\0`);
  return pairs.join('') + command;
}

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
