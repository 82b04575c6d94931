import { setTimeout as sleep } from 'node:timers/promises';
import { readAtMost, send } from '../../../outside/send.ts';

const RETRY_MS = 50;
const ANSWER_MS = 1_000;

export type SoughtChallenge = {
  readonly hostname: string;
  readonly token: string;
  readonly authorization: string;
};

/**
 * Waits until every router serves the challenge, because the authority may reach any of them. Gives up after
 * `withinMs`, because a router may be unreachable from this peer.
 * @param routers addresses as `host:port`
 * @returns the routers that did not serve the challenge in time
 */
export async function awaitChallenge(
  routers: readonly string[],
  sought: SoughtChallenge,
  withinMs: number,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const deadline = performance.now() + withinMs;
  const found = await Promise.all(
    routers.map(async (router) => {
      while (performance.now() < deadline) {
        if ((await answerOf(router, sought, signal)) === sought.authorization) return true;
        await sleep(RETRY_MS, undefined, { signal });
      }
      return false;
    }),
  );
  return routers.filter((_, at) => found[at] === false);
}

/** The body of the router's response, or null if the request failed. */
async function answerOf(
  router: string,
  { hostname, token, authorization }: SoughtChallenge,
  signal: AbortSignal,
): Promise<string | null> {
  const limit = AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS)]);
  try {
    const url = new URL(`http://${router}/.well-known/acme-challenge/${token}`);
    // Without an environment there is no proxy, which would follow the Host header instead of the router's address.
    const { body } = await send(url, { rules: null, env: {}, headers: { host: hostname }, signal: limit });
    // A longer response is the app's.
    return (await readAtMost(body, authorization.length))?.toString('latin1') ?? null;
  } catch {
    signal.throwIfAborted();
    return null; // Not up yet, or unreachable. The caller retries until the deadline.
  }
}
