import { serviceCapabilities, type ConnectionEncrypter } from '@libp2p/interface';
import type { NoiseComponents } from '@libp2p/noise';

/** Loads Noise, with its WebAssembly, only for a peer that has no TLS. */
export function lazyNoise(
  components: NoiseComponents,
): ConnectionEncrypter & { readonly [serviceCapabilities]: readonly string[] } {
  let loaded: Promise<ConnectionEncrypter> | undefined;
  const load = (): Promise<ConnectionEncrypter> =>
    (loaded ??= import('@libp2p/noise').then(({ noise }) => noise()(components)));
  return {
    [serviceCapabilities]: ['@libp2p/connection-encryption'],
    protocol: '/noise',
    secureInbound: async (stream, options) => (await load()).secureInbound(stream, options),
    secureOutbound: async (stream, options) => (await load()).secureOutbound(stream, options),
  };
}
