import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterResource } from '../../../src/api/hosts/cluster.ts';
import type { SiteResource } from '../../../src/api/sites/site.ts';
import { parseSiteInvite } from '../../../src/sites/link/invite-token.ts';
import type { Client } from '../api/client.ts';
import { restartedAsMember } from '../hosts/join-cluster.ts';
import { ApiError, CliError } from '../line/cli-error.ts';
import type { World } from '../line/world.ts';

const CONTACT_MS = 20_000;
/** A box restarts its agent when it joins the site's other boxes. */
const RESTART_MS_MAX = 180_000;

export type JoinedSite = {
  /** Null if the caller's token has ended with the old keys. */
  readonly site: SiteResource | null;
  readonly hasFreshKeys: boolean;
};

/** Gives the agent a site's invite, and waits briefly for the first contact. The agent keeps trying afterwards. */
export async function joinSite(
  api: Client,
  token: string,
  world: Pick<World, 'pollMs'>,
): Promise<JoinedSite> {
  const { site: id, name } = parseSiteInvite(token);
  const hint = `Create a new invite at the office: see \`kith help sites:add\``;
  const before = await api.post('/kith/join', { token });
  const hasFreshKeys = before.fresh_keys === true;
  if (hasFreshKeys && !(await isStillLoggedIn(api, before, world))) return { site: null, hasFreshKeys };
  const began = performance.now();
  for (let until = began + CONTACT_MS; ; await sleep(world.pollMs / 2)) {
    const site = await api.get(`/kith/sites/${id}`).catch((error: unknown) => {
      // A restarted agent opens its API just before it accepts the invite.
      const isEarly = hasFreshKeys && performance.now() - began < CONTACT_MS;
      if (error instanceof ApiError && error.id === 'not_found' && !isEarly)
        throw new CliError(`Cannot join: the office has removed the site "${name}"`, { hint });
      if (!(error instanceof CliError) || performance.now() - began > RESTART_MS_MAX) throw error;
      return null;
    });
    if (site === null) until = performance.now() + CONTACT_MS;
    else if (site.state === 'refused')
      throw new CliError(`Cannot join as "${name}": ${site.failure}`, { hint });
    else if (site.state === 'connected' || performance.now() > until) return { site, hasFreshKeys };
  }
}

/** Waits for the restart. Only the socket outlasts it, because the host's token and certificate authority change. */
async function isStillLoggedIn(
  api: Client,
  before: ClusterResource,
  world: Pick<World, 'pollMs'>,
): Promise<boolean> {
  if ((await api.endpoint()).kind === 'http') return false;
  await restartedAsMember(api, world, before);
  return true;
}

export function describeJoin({ site, hasFreshKeys }: JoinedSite): string {
  const login = 'Log in again with the file `token` in its data directory';
  if (site === null)
    return `the invite is stored. This box is a copy, so it restarts with fresh keys. ${login}`;
  return describeLink(site) + (hasFreshKeys ? '. The box has fresh keys, so earlier logins have ended' : '');
}

function describeLink({ name, purpose, state, failure }: SiteResource): string {
  if (state === 'connected') return `done, this is the site ${name}, for ${purpose}`;
  return `no contact yet${failure === null ? '' : ` (${failure})`}. The invite is stored, and the link will come up by itself`;
}
