import { readCertificates } from '../../api/ca-file.ts';
import { askOffer } from '../../api/cluster-tls.ts';
import { placeOf, type Endpoint } from '../../api/endpoint.ts';
import { isSameCa } from '../../api/logins.ts';
import { Forwarder } from '../../heroku/forwarder.ts';
import type { World } from '../../line/world.ts';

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
  env: World['env'],
  onError?: (error: Error) => void,
): Promise<GitWay> {
  if (ca === undefined)
    return {
      origin: base,
      settings: await extraTrust(base, env),
      [Symbol.asyncDispose]: () => Promise.resolve(),
    };
  const forwarder = await Forwarder.open({ ...placeOf(base), ca }, 0, onError);
  const origin = `http://127.0.0.1:${forwarder.port}`;
  // Bypass any HTTP proxy, which could not reach the forwarder on loopback.
  const settings = ['-c', `http.${origin}.proxy=`];
  return { origin, settings, [Symbol.asyncDispose]: () => forwarder[Symbol.asyncDispose]() };
}

/** Without a login, NODE_EXTRA_CA_CERTS has the cluster's CA. A proxy with a public certificate needs git's own CAs. */
async function extraTrust(base: string, env: World['env']): Promise<readonly string[]> {
  const file = env['NODE_EXTRA_CA_CERTS'];
  if (!file || !base.startsWith('https:')) return [];
  const offer = await askOffer(placeOf(base)).catch(() => null);
  const isInFile =
    offer?.tag === 'cluster' && readCertificates(file).some((each) => isSameCa(each, offer.ca));
  return isInFile ? ['-c', `http.${base}.sslCAInfo=${file}`] : [];
}
