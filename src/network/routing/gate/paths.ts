/** Some servers decode a path again after their proxy or framework has. */
const DECODINGS_MAX = 3;
/** Windows also splits at backslashes, Java drops `;params`, and some servers trim spaces or stop at `?` and `#`. */
const DOT_SEGMENT = /[/\\]\.\.[. ]*(?:[/\\;?#]|$)/;
// oxlint-disable-next-line no-control-regex -- servers written in C end a path at NUL
const UNCLEAR = /[\x00-\x1f]|%u[\da-f]{4}/i;

/**
 * Whether a request is for `prefix` or a path below it, however the app reads paths. The prefix must match byte for
 * byte, and the rest must have no way to climb out of it.
 * @param prefix starts with a slash, and does not end with one
 */
export function isBelow(target: string, prefix: string): boolean {
  if (!target.startsWith(prefix)) return false;
  const [rest = ''] = target.slice(prefix.length).split('?', 1);
  return rest === '' || (rest.startsWith('/') && staysBelow(rest));
}

function staysBelow(raw: string): boolean {
  let path = strictlyDecoded(raw);
  for (let round = 0; path !== null && round < DECODINGS_MAX; round += 1) {
    if (DOT_SEGMENT.test(path) || UNCLEAR.test(path)) return false;
    const again = path.replace(/%[0-7][\da-f]/gi, decodeURIComponent);
    if (again === path) return true;
    path = again;
  }
  return false;
}

/** Returns null for invalid UTF-8, such as an overlong dot. Lookalikes of dots and slashes become the real ones. */
function strictlyDecoded(raw: string): string | null {
  try {
    const escaped = raw.replace(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`);
    return decodeURIComponent(escaped).normalize('NFKC');
  } catch {
    return null;
  }
}
