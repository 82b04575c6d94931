import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterResource } from '../../../src/api/hosts/cluster.ts';
import { JOINING } from '../../../src/api/hosts/joining.ts';
import { REBUILDING } from '../../../src/api/hosts/rebuilding.ts';
import type { Client } from '../api/client.ts';
import { poll } from '../api/poll.ts';
import { ApiError, CliError, UsageError } from '../line/cli-error.ts';
import { readAll } from '../line/prompt.ts';
import type { World } from '../line/world.ts';
import type { UpdateProgress } from '../print/screen.ts';

const JOIN_MS_MAX = 3 * 60_000;
/** Time for the agent to restart as a member, which includes reloading its store. */
const RESTART_MS_MAX = 60_000;
/** A join that reports the same state for this long is left to the agent. */
const STALLED_MS_MAX = 30 * 60_000;

/** @param given an invite token, or `-` for stdin */
export async function readInvite(given: string, world: World): Promise<string> {
  const token = (given === '-' ? await readAll(world) : given).trim();
  if (token === '') throw new UsageError('No token found on stdin');
  return token;
}

/** Joins a running agent to the invite's cluster, and waits until it is a member. */
export async function joinCluster(
  api: Client,
  token: string,
  world: World,
  onProgress: UpdateProgress,
): Promise<ClusterResource> {
  const left = await api.post('/kith/join', { token }, { timeoutMs: JOIN_MS_MAX });
  return restartedAsMember(api, world, left, onProgress);
}

/** Waits until the agent has left the cluster `left` and restarted in another. */
export async function restartedAsMember(
  api: Client,
  world: Pick<World, 'pollMs'>,
  left: ClusterResource,
  onProgress: UpdateProgress = () => {},
): Promise<ClusterResource> {
  const everyMs = world.pollMs / 2;
  let last = { status: '', at: 0 };
  for (;;) {
    const found = await poll(() => clusterOtherThan(left, api), {
      everyMs,
      withinMs: RESTART_MS_MAX,
      lateMessage: 'The agent has not restarted in its new cluster yet',
      hint: "Check `kith peers` on that host, and the agent's log. To finish a restore, repeat its command once the agent runs",
    });
    if (!(found instanceof ApiError)) return found;
    const status = found.message.replace(JOINING.prefix, '');
    if (status !== last.status) last = { status, at: performance.now() };
    if (performance.now() - last.at > STALLED_MS_MAX) throw found;
    // `peers:add` runs this over SSH, usually without a terminal.
    onProgress(status, { isLogged: true });
    await sleep(everyMs);
  }
}

/** Returns the cluster once the agent is a member, its refusal while it copies the ledger, and otherwise null. */
async function clusterOtherThan(
  left: ClusterResource,
  api: Client,
): Promise<ClusterResource | ApiError | null> {
  try {
    const cluster = await api.get('/kith/cluster');
    // Compare runs, because a previously removed peer learns of its admission before it restarts.
    if (left.run !== undefined) return cluster.run === left.run ? null : cluster;
    return cluster.id === left.id && placeIn(cluster) === placeIn(left) ? null : cluster;
  } catch (error) {
    if (error instanceof ApiError && (error.id === JOINING.id || error.id === REBUILDING.id)) return error;
    if (error instanceof CliError) return null;
    throw error;
  }
}

/** The peer's id and membership. The cluster id is not enough: a removed peer can rejoin the same cluster. */
function placeIn({ self, members }: ClusterResource): string {
  return [self.id, members.some((member) => member.id === self.id)].join(' ');
}
