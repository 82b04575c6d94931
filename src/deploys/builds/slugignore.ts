import ignore from 'ignore';

/** Whether to leave a path out of the slug. Paths are relative, separated by `/`, and have no trailing slash. */
export type Ignores = (path: string, isFolder: boolean) => boolean;

const TOKEN = /\*\*\/|\*+|\[!?[^\]/]+\]|\\.|./gs;
// Each `**/` inside a name doubles the patterns for its line. Beyond this number it is read as git reads it.
const PATTERNS_PER_LINE_MAX = 8;

/**
 * Parses a `.slugignore`. The syntax is that of `.gitignore`, except that lines starting with `!` are skipped, as on
 * Heroku.
 * @see https://devcenter.heroku.com/articles/slug-compiler#ignoring-files-with-slugignore
 */
export function parseSlugignore(text: string): Ignores {
  const patterns = text
    .split(/\r\n|\n|\r/)
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#') && !line.startsWith('!'))
    .flatMap(toGitPatterns);
  // Without `allowRelativePaths`, an unexpected path throws.
  const matcher = ignore({ ignoreCase: false, allowRelativePaths: true }).add(patterns);
  return (path, isFolder) => matcher.ignores(isFolder ? `${path}/` : path);
}

/** Rewrites the unusual syntax that Kith and git read differently, so that existing apps keep their slugs. */
function toGitPatterns(line: string): readonly string[] {
  const body = line.replace(/(?<!\/)\/+$/, '');
  if (body === '') return [];
  let patterns = [body.includes('/') ? '/' : '**/'];
  for (const [token] of body.replace(/^\//, '').matchAll(TOKEN)) {
    const canSplit = token === '**/' && patterns.length < PATTERNS_PER_LINE_MAX;
    // `**/` spans folders even inside a name.
    patterns = patterns.flatMap((start) =>
      canSplit && !start.endsWith('/') ? [start, `${start}*/**/`] : [start + toGitToken(token)],
    );
  }
  return patterns.map((pattern) => (line.endsWith('/') ? `${pattern}/` : pattern));
}

function toGitToken(token: string): string {
  if (token.startsWith('**') && token !== '**/') return '*';
  if (token === '\\/') return '/';
  // An unclosed bracket and a trailing backslash are literal, where git would drop the line.
  if (token === '[' || token === '\\' || token === ' ') return `\\${token}`;
  if (!token.startsWith('[')) return token;
  if (token === '[!]' || token === '[^]') return '?';
  // Brackets have no escapes or named classes, and an invalid range such as `[user-id]` is literal text.
  const members = token.slice(1, -1);
  const ranges = members.replace(/^[!^]/, '').matchAll(/(.)-(.)/gs);
  if (ranges.some(([, from = '', to = '']) => from > to)) return token.replaceAll(/[[\\*?]/g, '\\$&');
  return `[${members.replaceAll(/[[\\]/g, '\\$&')}]`;
}
