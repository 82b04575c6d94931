/* A journey is one cluster that lives through a story. It runs the build that users get, and overrides no setting. */
import { WITHOUT_DOCKER } from '../../../scripts/lib/agent-process.ts';
import { builtLauncher } from '../../../scripts/lib/built-kith.ts';
import { useCluster, type Cluster } from '../cluster.ts';
import type { Installation } from '../peer.ts';

export const USERS_HOST = { program: builtLauncher(), env: WITHOUT_DOCKER } as const;
export const WITH_DOCKER = { DOCKER_HOST: process.env['DOCKER_HOST'] ?? '' } as const;

/** Shares one such cluster among the tests of a file. `env` describes the hosts, such as their PATH. */
export function useJourney(
  hosts: number,
  env: Readonly<Record<string, string>> = {},
  host: Installation = USERS_HOST,
): Cluster {
  return useCluster(hosts, env, host);
}
