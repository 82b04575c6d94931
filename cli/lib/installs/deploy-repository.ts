import type { InstallSource } from '../../../src/api/endpoints/installs.ts';
import type { RepositoryResource } from '../../../src/api/deploys/repository.ts';
import { orAbsent } from '../api/or-absent.ts';
import { poll } from '../api/poll.ts';
import { printBuildOutput } from '../deploys/push/build-output.ts';
import { DEPLOY_MS, describeStatus } from '../deploys/push/repository.ts';
import { CliError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';

/** Connects a repository, and follows the deploy of its latest commit. The cluster fetches it under its address rules. */
export async function deployRepository(
  context: Context,
  { url, branch = null, token = null }: Extract<InstallSource, { type: 'git' }>,
  isKeyAdded: boolean,
): Promise<void> {
  const { api, screen, world } = context;
  const app = await context.app();
  const path = `/kith/apps/${app}/repository` as const;
  const shown = new Set((await api.get(`/apps/${app}/builds`)).map(({ id }) => id));
  const {
    deploy_key: key,
    status,
    deploy_requested: isRequested = false,
  } = await screen.progress('Connecting the repository', () => api.put(path, { url, branch, token }));
  if (!isKeyAdded) await askForDeployKey(context, key);
  // The cluster does not repeat an earlier attempt at once.
  if (key !== null || (shown.size > 0 && !isRequested) || status === 'unreachable')
    await api.post(`${path}/deploys`);
  const look = async (): Promise<RepositoryResource | null> => {
    const now = await api.get(path);
    for (const build of await api.get(`/apps/${app}/builds`)) {
      if (shown.has(build.id)) continue;
      // A build that has just ended is absent until the ledger records it.
      await orAbsent(printBuildOutput(context, build).then(() => shown.add(build.id)));
    }
    return now.status === 'waiting' || now.status === 'building' ? null : now;
  };
  const ended = await poll(look, {
    everyMs: world.pollMs,
    withinMs: DEPLOY_MS,
    lateMessage: 'Timed out waiting for the deploy',
  });
  if (ended.status !== 'deployed')
    throw new CliError(`The ${ended.status === 'failed' ? 'commit' : 'repository'} ${describeStatus(ended)}`);
}

export async function askForDeployKey({ world }: Context, key: string | null): Promise<void> {
  if (key !== null && (await world.remoteUser?.ask({ type: 'deploy_key', key })) !== true)
    throw new CliError('The repository cannot be read without its deploy key');
}
