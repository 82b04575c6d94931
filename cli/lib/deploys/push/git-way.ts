import { placeOf, type Endpoint } from '../../api/endpoint.ts';
import { Forwarder } from '../../heroku/forwarder.ts';

/** Where git finds a peer while this value lives. */
export type GitWay = AsyncDisposable & {
  readonly origin: string;
  /** Options that go before git's command. */
  readonly settings: readonly string[];
};

/**
 * Git cannot trust a CA without also checking the hostname. It therefore speaks HTTP to a port on loopback, which
 * forwards over TLS.
 * @param onError learns why a connection failed. Git sees only that it was closed
 */
export async function openGitWay(
  { base, ca }: Pick<Extract<Endpoint, { kind: 'http' }>, 'base' | 'ca'>,
  onError?: (error: Error) => void,
): Promise<GitWay> {
  if (ca === undefined) return { origin: base, settings: [], [Symbol.asyncDispose]: () => Promise.resolve() };
  const forwarder = await Forwarder.open({ ...placeOf(base), ca }, 0, onError);
  const origin = `http://127.0.0.1:${forwarder.port}`;
  // Bypass any HTTP proxy, which could not reach the forwarder on loopback.
  const settings = ['-c', `http.${origin}.proxy=`];
  return { origin, settings, [Symbol.asyncDispose]: () => forwarder[Symbol.asyncDispose]() };
}
