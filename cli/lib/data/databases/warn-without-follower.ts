import type { Context } from '../../line/context.ts';

/** Says so if a provider's server should have a follower, but none of the other hosts suits. */
export async function warnWithoutFollower({ api, screen }: Context, provider: string): Promise<void> {
  // The server works, so a failed request must not fail the command.
  const status = await api.get(`/kith/providers/${provider}/status`).catch(() => null);
  if (status?.obstacle == null || status.only_host === true) return;
  screen.warn(
    `The server on "${status.primary.peer.name}" has no follower, because ${status.obstacle}. Its databases stop if that host dies`,
  );
}
