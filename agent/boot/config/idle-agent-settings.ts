import { STACK_IMAGE } from '../../../src/api/stack.ts';
import { parseInvite } from '../../../src/peer/invite-token.ts';
import { DYNO_DISK_MIB, type AgentConfig } from './config.ts';

/** The settings that do nothing in an agent that has started with this runtime, in this cluster. */
export function idleAgentSettings(config: AgentConfig, runtime: string, cluster: string): readonly string[] {
  const { idleDir, stackImage, dynoDiskMiB, join: invite } = config;
  const inProcesses = (name: string): string | false =>
    runtime === 'process' && `The setting ${name} has no effect, because dynos run as processes`;
  return [
    idleDir !== undefined && 'The setting data has no effect in a config file. Use --data or KITH_DATA',
    stackImage !== STACK_IMAGE && inProcesses('stack-image'),
    ![0, DYNO_DISK_MIB].includes(dynoDiskMiB) && inProcesses('dyno-disk'),
    (clusterOf(invite) ?? cluster) !== cluster &&
      'The setting join has no effect, because this host already belongs to another cluster. See `kith help join`',
  ].filter((note) => note !== false);
}

/** Null for a site's invite, which applies at any start. */
function clusterOf(invite: string | null): string | null {
  try {
    return invite === null ? null : parseInvite(invite).cluster;
  } catch {
    return null;
  }
}
