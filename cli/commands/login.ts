import type { AccountResource } from '../../src/api/people/account.ts';
import { ApiError, UsageError } from '../lib/line/cli-error.ts';
import { Client } from '../lib/api/client.ts';
import { defineCommand } from '../lib/line/command.ts';
import { choosePin, findPinned } from '../lib/api/choose-pin.ts';
import { parseBase, type Endpoint } from '../lib/api/endpoint.ts';
import {
  loginsPath,
  readLogins,
  writeLogins,
  type Login,
  type Logins,
  hasPeerAt,
  isSameCa,
} from '../lib/api/logins.ts';
import { learnCluster } from '../lib/api/learn-cluster.ts';
import { readSecret } from '../lib/line/prompt.ts';
import { trustNewCa } from '../lib/api/renew-login.ts';

const TOKEN_HINT =
  'Create a token in the dashboard, under "Use from your computer". Or run `kith tokens:create USER --role ROLE` on a host in the cluster';

export default defineCommand({
  args: { host: { is: 'optional', summary: 'API address of a peer, such as 10.0.0.2:5001' } },
  flags: {
    fingerprint: { value: 'SHA256', summary: "log in only if the cluster's CA has this fingerprint" },
  },
  details:
    "Prompts for a token (or reads it from stdin), verifies it and saves it. The login uses TLS and pins the cluster's CA, unless the address begins with http://. Later commands use that peer, and fall back to other peers in the cluster if it does not respond. Create a token in the dashboard, or with `kith tokens:create` on a host. To return to a cluster, log in again and leave the token empty, which keeps the saved one. After the cluster has replaced its CA, also pass --fingerprint.",
  examples: ['kith login 10.0.0.2:5001', 'kith login 10.0.0.2:5001 < token'],
  async run(context) {
    const { screen, args, flags, world } = context;
    const typed = args.host ?? context.namedHost;
    const current = args.host ?? baseOf(context.endpoint);
    const asked = parseBase(typed ?? current);
    const saved = readLogins(world.env);
    const pinned = findPinned(asked, saved);
    const wish = {
      base: asked,
      isBare: asked.startsWith('http:') && typed?.includes('://') !== true,
      pinned,
      fingerprint: flags.fingerprint,
    };
    const { base, ca } = await choosePin(wish, screen);
    // In a script, an empty token is more likely an unset variable than a wish to return to this cluster.
    const isReturn = world.stdin.isTTY === true && isSameCa(pinned?.ca, ca);
    const mayKeep = isReturn || flags.fingerprint !== undefined;
    const kept = mayKeep ? findLogin(pinned?.base ?? asked, saved) : undefined;
    const question = `Token for ${new URL(base).host}${kept === undefined ? '' : ' (Enter keeps the saved one)'}: `;
    const token = (await readSecret(world, question)) || (kept?.token ?? '');
    if (token === '') throw new UsageError('No token was given', TOKEN_HINT);
    // A new cluster has new tokens, so the saved token is only for the saved CA.
    const pin = token === pinned?.token && flags.fingerprint === undefined ? pinned.ca : ca;
    const api = new Client({ kind: 'http', base, token, ...(pin === undefined ? {} : { ca: pin }) }, world);
    const account = await readAccount(api);
    const cluster = await learnCluster(api, base, world.now());
    const login: Login = {
      token,
      user: account.email,
      ...(pin === undefined ? {} : { pin }),
      ...(cluster === null ? {} : { cluster }),
    };
    writeLogins(world.env, { default: base, hosts: { ...readLogins(world.env).hosts, [base]: login } });
    if (kept !== undefined && flags.fingerprint !== undefined && pin !== undefined) {
      const id = kept.cluster?.id;
      // A reinstalled host has a new CA too, while the rest of its former cluster keeps the old one.
      const isSameCluster = token === kept.token || (id !== undefined && id === cluster?.id);
      if (isSameCluster) trustNewCa(world.env, pin, { id, pin: kept.pin });
    }
    if (screen.isJson) return screen.json(account);
    screen.line(`Logged in to ${pin === undefined ? base : new URL(base).host} as ${account.email}`);
    const peers = Object.keys(cluster?.apis ?? {});
    if (peers.length > 1) screen.note(`Any of these peers can handle your commands: ${peers.join(', ')}`);
    screen.note(`Token saved in ${loginsPath(world.env)}`);
  },
});

/** The login at this address, or else one whose cluster has a peer there. */
function findLogin(base: string, { hosts }: Logins): Login | undefined {
  const { host } = new URL(base);
  return hosts[base] ?? Object.values(hosts).find(({ cluster }) => hasPeerAt(cluster, host));
}

async function readAccount(api: Client): Promise<AccountResource> {
  try {
    return await api.get('/account');
  } catch (error) {
    // The usual hint is to log in.
    if (error instanceof ApiError && error.status === 401)
      throw new ApiError(error.status, error.id, error.message, TOKEN_HINT);
    throw error;
  }
}

function baseOf(endpoint: Endpoint): string {
  if (endpoint.kind === 'http') return endpoint.base;
  throw new UsageError(
    'No peer specified',
    'Example: `kith login 10.0.0.2:5001`. The local agent does not require a login',
  );
}
