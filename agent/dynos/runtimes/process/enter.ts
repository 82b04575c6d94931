import { existsSync } from 'node:fs';
import { readScript } from '../../../../outside/read-script.ts';
import { listProcesses } from '../../../lib/processes/process-tree.ts';
import type { CgroupFiles, DynoRecord, Launch } from '../keeper/protocol.ts';
import { dropCapabilities } from '../../../lib/processes/capabilities.ts';
import type { DynoFiles } from './dyno-files.ts';
import { joinCgroups } from './join-cgroups.ts';
import { changeUser } from './users.ts';
import { wrapperArgv } from './wrapper.ts';

/** `setpriv` flags that keep a command from having more privileges than the dyno. */
const DROP_ALL = ['--bounding-set=-all', '--no-new-privs'];

const ENTER_OUTER_USER_NAMESPACE = readScript(import.meta.dirname, 'enter.pl');

type Options = {
  readonly record: DynoRecord;
  readonly files: DynoFiles;
  readonly cgroup: CgroupFiles | null;
  readonly tty: boolean;
  /** The dyno's process limit, which applies per user or user namespace. Null for none. */
  readonly processesMax: number | null;
  readonly profiles: 'profiles' | 'bare';
};

/**
 * Builds the command line that enters a running dyno as its user. Inside the dyno's namespaces the command sees only
 * what the dyno sees, so the dyno's symlinks cannot lead it elsewhere.
 * @returns null if the dyno has just exited
 */
export function enterDyno(options: Options): Pick<Launch, 'argv' | 'cwd' | 'env' | 'uid'> | null {
  const { record, files, cgroup, tty, processesMax, profiles } = options;
  const { ownUid, containment } = record;
  const wrapper = wrapperArgv(processesMax, profiles, 'exec');
  const terminal = tty ? ['/usr/bin/setsid', '--ctty'] : [];
  if (containment.tag === 'marker') {
    const separator = containment.marker.indexOf('=');
    const [name, value] = [containment.marker.slice(0, separator), containment.marker.slice(separator + 1)];
    const user = cgroup === null ? [] : changeUser(ownUid);
    return {
      argv: asArgv([...terminal, ...dropCapabilities(), ...joinCgroups(cgroup), ...user, ...wrapper]),
      cwd: files.app,
      env: { PATH: '/usr/local/bin:/usr/bin:/bin', [name]: value },
      uid: cgroup === null ? ownUid : null,
    };
  }
  // The namespace's init is the child of the outer bubblewrap process.
  const init = listProcesses().find((process) => process.parent === record.pid)?.pid;
  if (init === undefined) return null;
  const user = ownUid === null ? dropRights() : changeUser(ownUid, DROP_ALL);
  return {
    argv: asArgv([
      ...dropCapabilities(),
      ...joinCgroups(cgroup),
      ...enterNamespaces(init, ownUid),
      ...terminal,
      ...user,
      ...wrapper,
    ]),
    cwd: '/',
    env: { PATH: process.env['PATH'] ?? '/usr/bin:/bin' },
    uid: null,
  };
}

function enterNamespaces(init: number, ownUid: number | null): string[] {
  const kinds = ['--mount', '--pid', '--ipc', '--uts'];
  if (ownUid !== null) {
    const cgroup = existsSync(`/proc/${init}/ns/cgroup`) ? ['--cgroup'] : [];
    return ['nsenter', '--target', String(init), ...kinds, ...cgroup, '--'];
  }
  const outer = ['perl', '-e', ENTER_OUTER_USER_NAMESPACE, String(init), '--preserve-credentials', ...kinds];
  const inner = ['/usr/bin/nsenter', '--target', '1', '--user', '--preserve-credentials', '--'];
  return [...outer, '--', ...inner];
}

/** For dynos that share the agent's user: drops the capabilities gained by entering the user namespace. */
function dropRights(): string[] {
  return ['/usr/bin/setpriv', '--inh-caps=-all', ...DROP_ALL, '--'];
}

function asArgv(words: readonly string[]): Launch['argv'] {
  const [file, ...args] = words;
  if (file === undefined) throw new Error('The command must not be empty');
  return [file, ...args];
}
