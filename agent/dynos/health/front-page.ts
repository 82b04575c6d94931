import { z } from 'zod';
import type { DynoId, PeerId } from '../../../src/ids.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import { isShortage } from '../../lib/processes/is-shortage.ts';
import { askPeer } from '../../lib/peer-service/ask.ts';
import { serve } from '../../lib/peer-service/serve.ts';
import type { PeerService } from '../../lib/peer-service/service.ts';
import { askDyno, readStart, type HttpTarget } from './probe-http.ts';
import { unlessLate } from '../../lib/waiting/unless-late.ts';
import { REDIRECT_LOOP, SILENCE } from '../../../src/lib/reports/answer-status.ts';

/** As long as the router waits, because an error often follows a timeout inside the app. */
const ANSWER_MS = 30_000;
const TRAVEL_MS = 5_000;
/** The body may be an endless stream. */
const BODY_MS = 500;
const REDIRECTS_MAX = 6;
/** Some apps hang up on anything that does not look like a browser. They get the second name. */
const AGENTS = ['kith-release-check', 'Mozilla/5.0 (compatible; kith-release-check)'] as const;

const service: PeerService<{ readonly dyno: string }, { readonly status: number | null }> = {
  name: 'front-page',
  request: z.object({ dyno: z.string().max(100) }),
  reply: z.object({ status: z.number().int().nullable() }),
};

/** `url` is the app's address for visitors, because many programs refuse other hostnames. */
export type FrontPage = {
  readonly target: HttpTarget;
  readonly url: string;
  /** Whether visitors reach the app at this hostname too. */
  readonly isOwn?: (hostname: string) => boolean;
};

/** Lets all peers ask this host's web dynos for `/`. Returns the way to ask any dyno, which gives null if it cannot ask. */
export function shareFrontPages(
  mesh: Pick<Mesh, 'self' | 'open' | 'nameOf' | 'serve'>,
  find: (dyno: DynoId) => FrontPage | null,
  closing: AbortSignal,
): (peer: PeerId, dyno: DynoId) => Promise<number | null> {
  const answer = async (dyno: DynoId): Promise<{ readonly status: number | null }> => {
    const page = find(dyno);
    return { status: page && (await frontPageStatus(page, AbortSignal.any([closing]))) };
  };
  serve(mesh, service, ({ dyno }) => answer(dyno as DynoId));
  return (peer, dyno) =>
    (peer === mesh.self
      ? answer(dyno)
      : askPeer(mesh, peer, service, { dyno }, { withinMs: ANSWER_MS + TRAVEL_MS })
    ).then(
      ({ status }) => status,
      () => null,
    );
}

/** Follows redirects within the app, such as to `www` or to a login page. It connects only to the dyno. */
export async function frontPageStatus(
  { target, url, isOwn }: FrontPage,
  closing: AbortSignal,
): Promise<number | null> {
  const deadline = performance.now() + ANSWER_MS;
  let page = new URL('/', url);
  let hasCookie = false;
  let agent: string = AGENTS[0];
  for (let redirects = 0; ; redirects += 1) {
    const headers = {
      host: page.host,
      accept: 'text/html,*/*',
      'user-agent': agent,
      'x-forwarded-proto': page.protocol.slice(0, -1),
      'x-forwarded-port': page.port || (page.protocol === 'https:' ? '443' : '80'),
      // Apps rely on the router's header. This address is for documentation, so no app trusts it.
      'x-forwarded-for': '192.0.2.1',
    };
    const request = {
      path: page.pathname + page.search,
      headers,
      timeoutMs: Math.max(1, deadline - performance.now()),
    };
    const answer = await askDyno(target, request, closing, async (head) => {
      await unlessLate(
        readStart(head.body).catch(() => ''),
        BODY_MS,
      );
      return head;
    }).catch((error: unknown) => (isShortage(error as NodeJS.ErrnoException) ? null : ('closed' as const)));
    if (answer === null || closing.aborted) return null;
    if (answer === 'closed' && agent === AGENTS[0]) {
      agent = AGENTS[1];
      continue;
    }
    if (answer === 'late' || answer === 'closed') return SILENCE;
    const { status, location } = answer;
    const next =
      status >= 300 && status < 400 && location !== undefined ? URL.parse(location, page.href) : null;
    if (next === null || (next.hostname !== page.hostname && isOwn?.(next.hostname) !== true)) return status;
    // A browser would send the cookie, and that may end the loop.
    hasCookie ||= answer.setsCookie;
    if (next.href === page.href || redirects >= REDIRECTS_MAX) return hasCookie ? status : REDIRECT_LOOP;
    page = next;
  }
}
