import { ANY_CHARACTER, compileGlob, type Glob, type GlobPart } from './glob.ts';

/** Whether to exclude a path from the build context. Paths are relative and separated by `/`. */
export type DockerIgnores = (path: string) => boolean;

type Rule = { readonly glob: Glob; readonly takesBack: boolean };

/** The limit on a class keeps a line of unclosed brackets quick. */
const TOKEN = /\*+|\[\^?[^\]]{1,200}\]|\\.|[^*?[\\]+|[^]/gu;

/**
 * Parses a `.dockerignore`. Patterns are anchored at the root, `**` spans folders, a matched folder includes its
 * contents, `!` re-includes, and the last matching rule wins.
 * @see https://docs.docker.com/build/concepts/context/#dockerignore-files
 */
export function parseDockerignore(text: string): DockerIgnores {
  const rules = text
    .split(/\r?\n/)
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'))
    .flatMap(toRule);
  return (path) =>
    rules.findLast(({ glob }) => glob(path).some((end) => end === path.length || path[end] === '/'))
      ?.takesBack === false;
}

function toRule(line: string): readonly Rule[] {
  const takesBack = line.startsWith('!');
  const parts = (takesBack ? line.slice(1) : line).split('/').filter((part) => part !== '' && part !== '.');
  if (parts.length === 0 || parts.includes('..')) return [];
  const glob = parts.flatMap((part, at): readonly GlobPart[] => {
    if (at === parts.length - 1) return partsOf(part);
    return part === '**' ? [{ tag: 'folders' }] : [...partsOf(part), { tag: 'text', text: '/' }];
  });
  return [{ glob: compileGlob(glob), takesBack }];
}

function partsOf(name: string): readonly GlobPart[] {
  return Array.from(name.matchAll(TOKEN), ([token]): GlobPart => {
    if (token.startsWith('*')) return { tag: token === '*' ? 'star' : 'anything' };
    if (token === '?') return ANY_CHARACTER;
    if (/^\[.+\]$/.test(token)) return classOf(token);
    return { tag: 'text', text: token.replace(/^\\(?=.)/, '') };
  });
}

/** An invalid class such as `[z-a]` matches literally instead of throwing. */
function classOf(token: string): GlobPart {
  try {
    return { tag: 'one', of: new RegExp(token.replaceAll(/\[(?!\^?[^[]*\]$)/g, '\\['), 's') };
  } catch {
    return { tag: 'text', text: token };
  }
}
