import { readScript } from '../../../../outside/read-script.ts';
import { launchText } from '../lib/launch-text.ts';

/** Where a dyno reads its config vars and command. This host file is mounted only into that dyno's container. */
export const LAUNCH_PATH = '/run/kith-launch';

const WRAPPER = readScript(import.meta.dirname, 'wrapper.sh', { LAUNCH_PATH });

export type WrapperOptions = {
  readonly tty: null | { readonly columns: number; readonly rows: number };
  /** Dynos without a client use `wait`, which lets their processes shut down gracefully. */
  readonly ending: 'exec' | 'wait';
  readonly isSplit: boolean;
};

export function wrapperArgv({ tty, ending, isSplit }: WrapperOptions): string[] {
  const size = tty === null ? ['0', '0'] : [String(tty.rows), String(tty.columns)];
  return ['/bin/bash', '-c', WRAPPER, 'bash', ...size, ending, isSplit ? 'split' : 'joined'];
}

/** The environment that passes an exec command and its variables to the wrapper. */
export function execEnv(env: Readonly<Record<string, string>>, command: string): string[] {
  return [`KITH_EXEC=${Buffer.from(launchText(env, command)).toString('base64')}`];
}
