import { readScript } from '../../../../outside/read-script.ts';
import type { CgroupFiles } from '../keeper/protocol.ts';

const JOIN = readScript(import.meta.dirname, 'join-cgroups.sh');

/** The argv prefix that runs a command in the cgroups. */
export function joinCgroups(cgroup: CgroupFiles | null): string[] {
  return cgroup === null ? [] : ['/bin/sh', '-c', JOIN, 'sh', ...cgroup.procs, '--'];
}
