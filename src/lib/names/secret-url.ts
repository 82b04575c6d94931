import { PlatformError } from '../../errors.ts';

/** Key name for sealing the secrets in a buildpack URL. */
export const BUILDPACK_SECRET_KEY = 'buildpack url';

const HIDDEN = 'xxxxx';
/** Marks a secret that is sealed in place, so that agents that cannot unseal it still see a URL of the same form. */
const SEALED_MARK = 'kith-sealed';
const SEALED = new RegExp(`${SEALED_MARK}[:=]([A-Za-z0-9_-]+)`);
/** The longest URL that op bodies allow. */
const URL_CHARS_MAX = 2_000;

type Parts = {
  readonly scheme: string;
  /** `user:password` exactly as written, or null. */
  readonly login: string | null;
  readonly place: string;
  readonly query: string | null;
  readonly ref: string;
};

/**
 * Splits a URL to isolate its possible secrets: the login (tokens are often passed as the username) and the query
 * (signatures and tokens).
 */
function partsOf(text: string): Parts | null {
  // In a malformed URL, the password may be anywhere before the last "@".
  const pattern = URL.canParse(text)
    ? /^([a-z][a-z0-9+.-]*:\/\/)(?:([^/?#]*)@)?([^?#]*)(?:\?([^#]*))?(#.*)?$/is
    : /^([a-z][a-z0-9+.-]*:\/\/)(?:(.*)@)?([^?#]*)(?:\?([^#]*))?(#.*)?$/is;
  const found = pattern.exec(text);
  if (found === null) return null;
  const [, scheme = '', login = null, place = '', query = null, ref = ''] = found;
  // The username in an SSH URL, such as `git`, is not a secret.
  const isOpen = /^(?:ssh|git\+ssh):/i.test(scheme) && login?.includes(':') === false;
  return isOpen
    ? { scheme: `${scheme}${login}@`, login: null, place, query, ref }
    : { scheme, login, place, query, ref };
}

function join({ scheme, login, place, query, ref }: Parts): string {
  return `${scheme}${login === null ? '' : `${login}@`}${place}${query === null ? '' : `?${query}`}${ref}`;
}

/** Masks the secrets in a URL. Text that is not a URL is returned unchanged. */
export function shownUrl(text: string): string {
  const parts = partsOf(text);
  if (parts === null) return text;
  return join({
    ...parts,
    login: parts.login === null ? null : `${HIDDEN}:${HIDDEN}`,
    query: parts.query === null ? null : HIDDEN,
  });
}

/** Masks the secrets of every URL in a text. */
export function hideUrlSecrets(text: string): string {
  // Plain words match too. Otherwise the search would scan "a.a.a…" again from every letter.
  return text.replace(/\b[a-z][a-z0-9+.-]*(?::\/\/[^\s"'<>`]+)?/gi, (word) =>
    word.includes(':') ? shownUrl(word) : word,
  );
}

/**
 * Seals a URL's secrets for storage in the ledger.
 * @throws PlatformError `invalid_params` if the result is too long
 */
export function sealUrl(text: string, seal: (secret: string) => Uint8Array): string {
  const parts = partsOf(text);
  if (parts === null || (parts.login === null && parts.query === null)) return text;
  const secret = Buffer.from(seal(`${parts.login ?? ''}\n${parts.query ?? ''}`)).toString('base64url');
  const sealed =
    parts.login === null
      ? join({ ...parts, query: `${SEALED_MARK}=${secret}` })
      : join({
          ...parts,
          login: `${SEALED_MARK}:${secret}`,
          query: parts.query === null ? null : HIDDEN,
        });
  if (sealed.length <= URL_CHARS_MAX) return sealed;
  throw new PlatformError('invalid_params', `The URL "${shownUrl(text)}" is too long`);
}

/** The secrets that `sealUrl` has sealed in a URL. */
export function sealedIn(text: string): Uint8Array | null {
  const parts = partsOf(text);
  const sealed = SEALED.exec(`${parts?.login ?? ''} ${parts?.query ?? ''}`)?.[1];
  return sealed === undefined ? null : new Uint8Array(Buffer.from(sealed, 'base64url'));
}

/** Inverse of `sealUrl`. A stored URL that is not sealed is returned unchanged. */
export function openUrl(text: string, open: (sealed: Uint8Array) => string): string {
  const parts = partsOf(text);
  const sealed = sealedIn(text);
  if (parts === null || sealed === null) return text;
  const [login = '', query = ''] = open(sealed).split('\n');
  return join({
    ...parts,
    login: parts.login === null ? null : login,
    query: parts.query === null ? null : query,
  });
}

/**
 * Seals a list of URLs. Clients read the list, edit it and send it back, so a masked URL stands for the stored URL that
 * it matches.
 * @param known the URLs stored in the ledger
 * @returns `given`, sealed, with masked secrets restored from `known`
 * @throws PlatformError `invalid_params` if a masked URL matches none of `known`
 */
export function sealUrls(
  given: readonly string[],
  known: readonly string[],
  seal: (secret: string) => Uint8Array,
): readonly string[] {
  const left = [...known];
  return given.map((text) => {
    const at = left.findIndex((url) => url === text || shownUrl(url) === text);
    const [kept] = at === -1 ? [] : left.splice(at, 1);
    if (kept !== undefined && SEALED.test(kept)) return kept;
    const clear = kept ?? text;
    const parts = partsOf(clear);
    if (parts?.login !== `${HIDDEN}:${HIDDEN}` && parts?.query !== HIDDEN) return sealUrl(clear, seal);
    throw new PlatformError(
      'invalid_params',
      `The URL "${text}" contains a placeholder instead of its secret`,
      {
        hint: 'Use the full URL, including its user, password and query',
      },
    );
  });
}
