import type { AppId } from '../../../../src/ids.ts';
import type { Header } from '../../../../src/network/routing/http1/http-syntax.ts';
import type { RequestHead } from '../../../../src/network/routing/http1/request-head.ts';
import { errorPageHtml } from '../../../../src/network/routing/error-page.ts';
import type { ClientStory } from '../../../../src/network/routing/client-story.ts';
import type { RouteTable } from '../../../../src/network/routing/table.ts';
import type { RouterCore } from '../router-core.ts';

/** A request that waits for a verdict. */
export type Arrival = {
  readonly core: RouterCore;
  readonly table: RouteTable;
  readonly head: RequestHead;
  readonly client: ClientStory;
  /** The connection's address. */
  readonly address: string;
  /** Returns a signal that aborts when the client leaves. */
  readonly gone: () => AbortSignal;
};

/** A request to an auth server. */
export type Question = {
  readonly headers: readonly Header[];
  readonly client: ClientStory;
  readonly signal: AbortSignal;
  /** The largest response to accept. */
  readonly bytesMax: number;
};

/** A whole response, with its body as latin1. */
export type Answer = { readonly status: number; readonly headers: readonly Header[]; readonly body: string };

export type Verdict = { readonly app: AppId } & (
  | {
      readonly tag: 'pass';
      readonly head: RequestHead;
      /** From the auth server. */ readonly cookies: readonly string[];
    }
  | { readonly tag: 'answer'; readonly answer: Answer; /** For the app's log. */ readonly why: string }
);

const PAGES = {
  401: { title: 'Login required', text: 'Enter your user name and password.' },
  403: { title: 'Forbidden', text: 'This application is not available from your network. Its log says why.' },
  404: { title: 'Not found', text: 'Nothing is served at this path.' },
  429: { title: 'Too many login attempts', text: 'Wait a few seconds, then try again.' },
  503: { title: 'Login unavailable', text: 'The login server did not respond. Please try again later.' },
} as const;

export function denial(
  app: AppId,
  status: keyof typeof PAGES,
  why: string,
  headers: Readonly<Record<string, string>> = {},
): Verdict {
  const all = {
    ...headers,
    'Content-Type': 'text/html; charset=utf-8',
    'Cache-Control': 'no-cache, no-store',
  };
  return {
    tag: 'answer',
    app,
    why,
    answer: { status, headers: headersOf(all), body: errorPageHtml(PAGES[status]) },
  };
}

export function headersOf(fields: Readonly<Record<string, string>>): readonly Header[] {
  return Object.entries(fields).map(([name, value]) => ({ name, key: name.toLowerCase(), value }));
}
