import { hashToUnit, sessionOf, stickyTarget, type Session } from './affinity.ts';
import type { ClientStory } from './client-story.ts';
import { httpsRedirect, type Redirect } from './https-redirect.ts';
import type { RequestHead } from './http1/request-head.ts';
import { withHeaders, type HeaderChanges } from './http1/edit-head.ts';
import type { ResponseHead } from './http1/response-head.ts';
import type { RouteApp, RoutePolicy, RouteTarget } from './table.ts';

const NO_COOKIES: readonly string[] = [];
const OWN_HSTS = /\r\nstrict-transport-security:/i;

/** Whether a `RequestPolicy` would at most add the HSTS header. Keep this in step with each new rule. */
export function addsOnlyHsts({ policy, up }: RouteApp, isSecure: boolean): boolean {
  if (policy === undefined) return true;
  if (policy.gate !== undefined || policy.ports !== undefined || policy.headers !== undefined) return false;
  // The dynos of an ended canary stay up for a while, with a share of 0.
  const prefersDynos = policy.hasAffinity || up.some(({ canary }) => canary);
  return !prefersDynos && (isSecure || policy.redirect === null);
}

/** Applies an app's `RoutePolicy` to one request. */
export class RequestPolicy {
  readonly redirect: Redirect | null;
  /** Cookies that the auth server set when it admitted the request. */
  cookies: readonly string[] = NO_COOKIES;
  readonly #session: Session | null;
  readonly #hsts: string | null;
  readonly #headers: HeaderChanges | undefined;
  readonly #wantsCanary: boolean;

  /** @param newId returns a random UUID */
  constructor(
    policy: RoutePolicy,
    head: RequestHead,
    client: ClientStory,
    nowMs: number,
    newId: () => string,
  ) {
    const isSecure = client.protocol === 'https';
    this.redirect = policy.redirect === null ? null : httpsRedirect(head, client, policy.redirect);
    this.#session =
      policy.hasAffinity && this.redirect === null ? sessionOf(head.headers, isSecure, nowMs, newId) : null;
    // RFC 6797 7.2 forbids the header over plain HTTP.
    this.#hsts = isSecure ? policy.hsts : null;
    this.#headers = policy.headers;
    this.#wantsCanary =
      policy.canaryPercent > 0 && hashToUnit(this.#session?.id ?? newId()) * 100 < policy.canaryPercent;
  }

  /** A canary must not get every request just because it is up first, as after a wake or the loss of a host. */
  waitsForStable({ starting, up }: Pick<RouteApp, 'starting' | 'up'>): boolean {
    return starting && !this.#wantsCanary && up.every(({ canary }) => canary);
  }

  /** Narrows the available dynos to those that this request prefers. It takes any other rather than fail. */
  prefer(available: readonly RouteTarget[]): readonly RouteTarget[] {
    const ofRelease = available.filter(({ canary = false }) => canary === this.#wantsCanary);
    const targets = ofRelease.length > 0 ? ofRelease : available;
    const sticky = this.#session === null ? null : stickyTarget(targets, this.#session.id);
    return sticky === null ? targets : [sticky];
  }

  /** Only for the app's own responses. A header such as Cache-Control must not reach the router's error pages. */
  applyHeaderRules(response: ResponseHead): ResponseHead {
    return this.#headers === undefined ? response : withHeaders(response, this.#headers);
  }

  /** Adds headers to a response head, which its body may follow. The app's own HSTS header wins. */
  amend(response: string): string {
    const cookie = this.#session?.cookie ?? null;
    if (cookie === null && this.#hsts === null && this.cookies.length === 0) return response;
    const end = response.indexOf('\r\n\r\n');
    let head = response.slice(0, end);
    if (this.#hsts !== null && !OWN_HSTS.test(head)) head += `\r\nStrict-Transport-Security: ${this.#hsts}`;
    if (cookie !== null) head += `\r\nSet-Cookie: ${cookie}`;
    for (const each of this.cookies) head += `\r\nSet-Cookie: ${each}`;
    return head + response.slice(end);
  }
}
