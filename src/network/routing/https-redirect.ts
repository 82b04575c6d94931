import { CHALLENGE_PATH } from './answer-challenge.ts';
import type { ClientStory } from './client-story.ts';
import { valueOf } from './http1/http-syntax.ts';
import { hostName } from './match-hostname.ts';
import type { RequestHead } from './http1/request-head.ts';
import type { RedirectPorts } from './table.ts';

export type Redirect = { readonly status: 301 | 308; readonly location: string };

/** Returns null for HTTPS, and for ACME challenges, which the app may answer before it has a certificate. */
export function httpsRedirect(head: RequestHead, client: ClientStory, ports: RedirectPorts): Redirect | null {
  const { method, target } = head;
  if (client.protocol === 'https' || target.startsWith(CHALLENGE_PATH)) return null;
  const port = ports.chosen ?? securePort(head, client, ports.https);
  return {
    status: redirectStatus(method),
    location: `https://${hostName(client.host)}${port === 443 ? '' : `:${port}`}${target.startsWith('/') ? target : '/'}`,
  };
}

/** After a 301, clients turn a POST into a GET. */
export function redirectStatus(method: string): Redirect['status'] {
  return method === 'GET' || method === 'HEAD' ? 301 : 308;
}

/** Every port of a router accepts TLS, so the port that the client dialled works unless a proxy owns it. */
function securePort({ headers }: RequestHead, client: ClientStory, httpsPort: number | null): number {
  if (valueOf(headers, 'x-forwarded-proto') !== null) return 443;
  const dialled = Number(/:(\d{1,5})$/.exec(client.host)?.[1] ?? 80);
  if (dialled === client.port && !client.isOutsider) return httpsPort ?? dialled;
  // The port is forwarded, so our own port numbers mean nothing to the client.
  return dialled === 80 ? 443 : dialled;
}
