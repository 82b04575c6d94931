import { readScript } from '../../../../outside/read-script.ts';

/** The first argument of `hand_over` in lease-guard.sh. */
export const SLEEPING_GUARD: string = readScript(import.meta.dirname, 'sleeping-guard.pl');
