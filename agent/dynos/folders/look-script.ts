import { readScript } from '../../../outside/read-script.ts';

/** Allows for disks that spin up, and for a short loss of the network. */
export const LOOK_SECONDS_MAX = 30;

const LOOK = readScript(import.meta.dirname, 'look.sh');

const LOOP = readScript(import.meta.dirname, 'look-loop.sh', { LOOK_SECONDS_MAX });

/** Arguments for `sh`. It reads lines `ID:DEPTH:PATH/`, and answers each with lines that start with the id. */
export const LOOK_ARGS: readonly string[] = ['-c', LOOP, 'kith-folders', LOOK];
export const LOOK_ENV = { LC_ALL: 'C', PATH: '/usr/bin:/bin:/run/current-system/sw/bin' } as const;
