import { readScript } from '../../../../outside/read-script.ts';
import { SLEEPING_GUARD } from '../lib/sleeping-guard.ts';

const GUARD = readScript(import.meta.dirname, 'guard-lease.sh');

const START = readScript(import.meta.dirname, 'start-with-lease.sh');

/** The argv prefix that kills a command when its lease ends. Empty if it has no lease. */
export function guardLease(leaseFile: string | undefined): string[] {
  return leaseFile === undefined ? [] : ['/bin/bash', '-c', START, 'bash', leaseFile, GUARD, SLEEPING_GUARD];
}
