import { ANY_CHARACTER, compileGlob, type GlobPart } from './glob.ts';

/** Whether to leave a path out of the slug. Paths are relative, separated by `/`, and have no trailing slash. */
export type Ignores = (path: string, isFolder: boolean) => boolean;

/** The limit on a class keeps a line of unclosed brackets quick. */
const TOKEN = /\*\*\/|\*+|\[!?[^\]/]{1,200}\]|\\.|[^*?[\\]+|./gs;

/**
 * Parses a `.slugignore`. The syntax is that of `.gitignore`, except that lines starting with `!` are skipped, as on
 * Heroku.
 * @see https://devcenter.heroku.com/articles/slug-compiler#ignoring-files-with-slugignore
 */
export function parseSlugignore(text: string): Ignores {
  const rules = text
    .split(/\r\n|\n|\r/)
    .map((line) => line.trim())
    .filter((line) => !line.startsWith('#') && !line.startsWith('!'))
    .flatMap(toRule);
  return (path, isFolder) => rules.some((ignores) => ignores(path, isFolder));
}

function toRule(line: string): readonly Ignores[] {
  const body = line.replace(/(?<!\/)\/+$/, '');
  if (body === '') return [];
  const parts = Array.from(body.replace(/^\//, '').matchAll(TOKEN), ([token]) => partOf(token));
  const glob = compileGlob(body.includes('/') ? parts : [{ tag: 'folders' }, ...parts]);
  const fitsFiles = !line.endsWith('/');
  return [
    (path, isFolder) =>
      glob(path).some((end) => (end === path.length ? isFolder || fitsFiles : path[end] === '/')),
  ];
}

/** Some unusual syntax differs from git's, so that existing apps keep their slugs. */
function partOf(token: string): GlobPart {
  // `**/` spans folders even inside a name.
  if (token.startsWith('*')) return { tag: token === '**/' ? 'folders' : 'star' };
  if (token === '?' || token === '[!]' || token === '[^]') return ANY_CHARACTER;
  // An unclosed bracket and a trailing backslash are literal, where git would drop the line.
  if (token === '[' || !token.startsWith('[')) return { tag: 'text', text: token.replace(/^\\(?=.)/s, '') };
  // Brackets have no escapes or named classes, and an invalid range such as `[user-id]` is literal text.
  const members = token.slice(1, -1).replace(/^!/, '^').replaceAll(/[[\\]/g, '\\$&');
  try {
    return { tag: 'one', of: new RegExp(`(?!/)[${members}]`) };
  } catch {
    return { tag: 'text', text: token };
  }
}
