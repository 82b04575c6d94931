import { PlatformError } from '../src/errors.ts';
import { loginHeader } from './open-link.ts';
import { send, type Answer, type SendOptions } from './send.ts';

/** `url` is the final one, after redirects. */
export type Got = Answer & { readonly url: URL };

export type GetOptions = Omit<SendOptions, 'method' | 'body' | 'kept'> & {
  readonly method?: 'HEAD';
  /** The Authorization header for each origin. Defaults to the login in the URL, for the URL's origin. */
  readonly authorizations?: ReadonlyMap<string, string | undefined>;
  readonly isHttpsOnly?: boolean;
};

const REDIRECTS_MAX = 10;

/**
 * Downloads a URL. The rules apply to each redirect.
 * @throws as `send` does
 */
export async function getUrl(text: string, options: GetOptions): Promise<Got> {
  let url = new URL(text);
  const { authorizations = new Map([[url.origin, loginHeader('login', url)['login']]]) } = options;
  for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects += 1) {
    if (options.isHttpsOnly === true && url.protocol !== 'https:') {
      throw new PlatformError('invalid_params', `Cannot continue at ${url.origin}: it does not use HTTPS`);
    }
    const authorization = authorizations.get(url.origin);
    const headers = { ...options.headers, ...(authorization === undefined ? {} : { authorization }) };
    const bare = Object.assign(new URL(url), { username: '', password: '' });
    const { status, body } = await send(bare, { ...options, headers });
    const location = [301, 302, 303, 307, 308].includes(status) ? body.headers.location : undefined;
    if (location === undefined) return { url, status, body };
    body.destroy();
    const next = URL.parse(location, url.href);
    if (next === null || !/^https?:$/.test(next.protocol))
      throw new Error('It redirects to an invalid or non-HTTP URL');
    url = next;
  }
  throw new Error(`It redirects more than ${REDIRECTS_MAX} times`);
}
