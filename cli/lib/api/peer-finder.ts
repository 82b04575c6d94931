import { successorMark } from '../../../src/lib/names/successor-mark.ts';
import type { World } from '../line/world.ts';
import { endpointLabel, type Endpoint } from './endpoint.ts';
import { rememberCluster, type KnownCluster } from './logins.ts';
import { openRequest } from './open-request.ts';

/** A peer that does not respond within this time is skipped. */
const ANSWER_MS = 2_000;
/** How long the fallback peer stays preferred after a failover. */
const INSTEAD_MS = 10 * 60_000;

type HttpEndpoint = Extract<Endpoint, { kind: 'http' }>;

/**
 * Chooses the peer for a command's requests. Uses the configured peer if it is healthy. Otherwise, if a saved login
 * lists other peers, fails over to the first healthy one that responds.
 */
export class PeerFinder {
  readonly #first: Endpoint;
  readonly #world: Pick<World, 'env' | 'stderr' | 'now'>;
  #found: Promise<Endpoint> | null = null;
  /** No peer responded, so another search would only waste time. */
  #isFutile = false;

  constructor(endpoint: Endpoint, world: Pick<World, 'env' | 'stderr' | 'now'>) {
    this.#first = endpoint;
    this.#world = world;
  }

  /** The peer to use. If failover is possible, the first call checks its health. */
  current(): Promise<Endpoint> {
    this.#found ??= this.#find();
    return this.#found;
  }

  /**
   * Searches again after a failed request.
   * @returns whether it found a different peer
   */
  async lookAgain(failed: Endpoint): Promise<boolean> {
    if (this.#isFutile) return false;
    this.#found = this.#find();
    return endpointLabel(await this.#found) !== endpointLabel(failed);
  }

  /** Makes the next request check the peers again, even if none responded last time. */
  forget(): void {
    this.#found = null;
    this.#isFutile = false;
  }

  async #find(): Promise<Endpoint> {
    const first = this.#first;
    if (first.kind === 'unix' || first.cluster === undefined) return first;
    const { cluster } = first;
    const now = this.#world.now();
    const instead = cluster.instead !== undefined && cluster.instead.until > now ? cluster.instead.api : null;
    const preferred = instead === null ? first : learned(first, cluster, instead);
    const answer = await askHealth(preferred, cluster.id);
    if (answer === 'well') return preferred;
    // After a theft, only the stolen host still has the pinned CA.
    if (answer === 'replaced' && first.ca !== undefined) return preferred;
    const others = Object.entries(cluster.apis).flatMap(([name, apis]) => apis.map((api) => ({ name, api })));
    const found = await bestOf(
      first,
      cluster,
      others.filter(({ api }) => api !== hostOf(preferred)),
    );
    // A peer with a full disk still serves reads, so keep it if no healthy peer exists.
    if (answer === 'disk' && found?.health !== 'well') return preferred;
    // If no peer responds, use the configured one, whose error is the most useful to report.
    this.#isFutile = found === null || found.health === 'replaced';
    if (found === null) return first;
    const { name, endpoint } = found;
    // This peer gets no token, and its error names the next step.
    if (found.health === 'replaced') return endpoint;
    this.#world.stderr.write(
      `${endpointLabel(preferred)} ${FAULTS[answer]}: switching to ${name} (${hostOf(endpoint)})\n`,
    );
    const until = now + INSTEAD_MS;
    rememberCluster(this.#world.env, first.base, { ...cluster, instead: { api: hostOf(endpoint), until } });
    return endpoint;
  }
}

type Other = { readonly name: string; readonly api: string };

type Asked = { readonly name: string; readonly endpoint: HttpEndpoint; readonly health: Health };

/** The first healthy peer to respond, or else one that can still serve reads, or else one with the cluster's new CA. */
async function bestOf(
  first: HttpEndpoint,
  cluster: KnownCluster,
  others: readonly Other[],
): Promise<Asked | null> {
  const asked = others.map(async ({ name, api }): Promise<Asked> => {
    const endpoint = api === hostOf(first) ? first : learned(first, cluster, api);
    return { name, endpoint, health: await askHealth(endpoint, cluster.id) };
  });
  const { promise, resolve } = Promise.withResolvers<Asked | null>();
  for (const one of asked) void one.then((answer) => answer.health === 'well' && resolve(answer));
  void Promise.all(asked).then((all) =>
    resolve(
      all.find(({ health }) => health === 'disk') ?? all.find(({ health }) => health === 'replaced') ?? null,
    ),
  );
  return promise;
}

/** An address learned from a peer gets the token only over TLS, verified against the cluster's CA. */
function learned({ token }: HttpEndpoint, { ca }: KnownCluster, api: string): HttpEndpoint {
  return { kind: 'http', base: `https://${api}`, token, ca };
}

function hostOf({ base }: HttpEndpoint): string {
  return new URL(base).host;
}

/** `removed`: the peer is no longer a member, so its state is stale. `disk`: it serves reads but rejects writes. */
type Health = 'well' | keyof typeof FAULTS;

const FAULTS = {
  removed: 'was removed from its cluster',
  disk: 'cannot write to its disk',
  replaced: 'has a new CA',
  silent: 'is not responding',
} as const;

function faultIn(text: string): Health {
  return text.includes('"disk"') ? 'disk' : 'removed';
}

/** Checks a peer's health without sending the token. Without the id of its `cluster`, a new CA counts as silence. */
export async function askHealth(endpoint: HttpEndpoint, cluster?: string): Promise<Health> {
  const { promise, resolve } = Promise.withResolvers<Health>();
  const request = await openRequest(endpoint, { method: 'GET', path: '/health' });
  const late = setTimeout(() => request.destroy(new Error('timeout')), ANSWER_MS);
  request.on('response', (response) => {
    let text = '';
    response.setEncoding('utf8');
    response.on('data', (piece: string) => (text += piece));
    response.on('end', () => resolve(response.statusCode === 503 ? faultIn(text) : 'well'));
  });
  request.on('error', (error) => {
    const issuer = 'issuer' in error && typeof error.issuer === 'string' ? error.issuer : '';
    resolve(cluster !== undefined && issuer.endsWith(successorMark(cluster)) ? 'replaced' : 'silent');
  });
  // A truncated response does not emit 'error' on the request.
  request.on('close', () => resolve('silent'));
  request.end();
  const health = await promise;
  clearTimeout(late);
  return health;
}
