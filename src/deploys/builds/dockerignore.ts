/** Whether to exclude a path from the build context. Paths are relative and separated by `/`. */
export type DockerIgnores = (path: string) => boolean;

type Rule = { readonly pattern: RegExp; readonly takesBack: boolean };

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
    rules.reduce((ignored, rule) => (rule.pattern.test(path) ? !rule.takesBack : ignored), false);
}

function toRule(line: string): readonly Rule[] {
  const takesBack = line.startsWith('!');
  const parts = (takesBack ? line.slice(1) : line).split('/').filter((part) => part !== '' && part !== '.');
  if (parts.length === 0 || parts.includes('..')) return [];
  const source = parts.map((part) => (part === '**' ? '(?:.*/)?' : `${partSource(part)}/`)).join('');
  // Drop the final slash: the pattern matches the path itself and anything under it.
  const whole = parts.at(-1) === '**' ? `${source.slice(0, -'(?:.*/)?'.length)}.*` : source.slice(0, -1);
  return [{ pattern: new RegExp(`^${whole}(?:/.*)?$`, 's'), takesBack }];
}

function partSource(part: string): string {
  let source = '';
  for (const [token] of part.matchAll(/\*+|\?|\[\^?[^\]]+\]|\\.|[^]/gu)) {
    if (token.startsWith('**')) source += '.*';
    else if (token === '*') source += '[^/]*';
    else if (token === '?') source += '[^/]';
    else if (/^\[.+\]$/.test(token)) source += classSource(token);
    else source += escapeRegExp(token.length === 2 && token.startsWith('\\') ? token.slice(1) : token);
  }
  return source;
}

/** An invalid class such as `[z-a]` matches literally instead of throwing. */
function classSource(token: string): string {
  try {
    return new RegExp(token.replaceAll(/\[(?!\^?[^[]*\]$)/g, '\\['), 's').source;
  } catch {
    return escapeRegExp(token);
  }
}

function escapeRegExp(text: string): string {
  return text.replaceAll(/[\\^$.*+?()[\]{}|/-]/g, String.raw`\$&`);
}
