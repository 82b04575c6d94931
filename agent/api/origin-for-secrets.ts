import { bareHost } from '../../src/lib/outside/ip-address.ts';
import { isLoopback } from '../../src/place.ts';
import type { ApiRequest } from './api.ts';

/** For a link to which git or a webhook sends a secret. It stays on TLS even if the client asks for plain links. */
export function originForSecrets({ baseUrl, message }: ApiRequest): string {
  const { hostname, port } = new URL(baseUrl);
  const isTls = 'encrypted' in message.socket && port !== '' && !isLoopback(bareHost(hostname));
  return isTls ? baseUrl.replace(/^http:/, 'https:') : baseUrl;
}
