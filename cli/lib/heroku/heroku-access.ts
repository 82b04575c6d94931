import { CliError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import { gitBase } from '../deploys/push/git-setup.ts';
import { endpointLabel, placeOf } from '../api/endpoint.ts';
import { caFilePath, writeCaFile } from '../api/ca-file.ts';
import { readAgentToken } from '../api/logins.ts';

/** A peer's API address. `isNear` means that it is on loopback, so the Heroku CLI can use it directly. */
export type Target = { readonly host: string; readonly port: number; readonly isNear: boolean };

/** The only loopback names to which the Heroku CLI sends its token. */
const NEAR = new Set(['127.0.0.1', 'localhost']);

/**
 * The TCP address of the peer's API, even for an agent that we reach through its Unix socket. The socket has no TLS,
 * which attaching and git need. It also checks no tokens, so forwarding it would give access to every user of this
 * host.
 */
export async function targetOf(context: Context): Promise<Target> {
  const endpoint = await context.api.endpoint();
  const base = endpoint.kind === 'http' ? endpoint.base : await gitBase(context);
  const place = placeOf(base);
  return { ...place, isNear: NEAR.has(place.host) };
}

/** The token for the peer, from the saved login, KITH_TOKEN or the local agent's data directory. */
export function tokenOf({ endpoint, world }: Context): string {
  if (endpoint.kind === 'http') {
    if (endpoint.token !== null) return endpoint.token;
    const hint = `Log in with \`kith login --host ${endpointLabel(endpoint)}\`, or set KITH_TOKEN`;
    throw new CliError(`There is no token for ${endpoint.base}`, { hint });
  }
  const own = endpoint.dataDir === null ? null : readAgentToken(endpoint.dataDir);
  const token = own ?? world.env['KITH_TOKEN'] ?? '';
  if (token !== '') return token;
  throw new CliError('The Heroku CLI requires a token, even for the local agent', {
    hint: 'Create one with `kith tokens:create USER --role ROLE`, and set KITH_TOKEN to it',
  });
}

/**
 * Writes the cluster's CA certificate to a file next to the saved logins. The file replaces those in
 * NODE_EXTRA_CA_CERTS and GIT_SSL_CAINFO, so it includes their certificates too.
 * @returns the file's path, which is stable for each cluster
 */
export async function writeCa({ api, world }: Context): Promise<string> {
  const { id, ca_cert: own } = await api.get('/kith/cluster');
  if (id === null || own === null) {
    throw new CliError("The peer does not have the cluster's CA certificate yet", {
      hint: 'Try again in a moment',
    });
  }
  const file = caFilePath(world.env, id);
  writeCaFile(file, own, [world.env['NODE_EXTRA_CA_CERTS'], world.env['GIT_SSL_CAINFO']]);
  return file;
}
