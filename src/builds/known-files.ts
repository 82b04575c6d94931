import { decodeText, isGarbled } from '../text/decode-text.ts';

/** Root files that control how an app is built and run. */
const KNOWN_FILES = [
  'Procfile',
  'Aptfile',
  'app.json',
  'heroku.yml',
  '.slugignore',
  'package.json',
  '.node-version',
  '.nvmrc',
  'requirements.txt',
  'runtime.txt',
  '.python-version',
  'pyproject.toml',
  'Pipfile',
  'Gemfile',
  '.ruby-version',
  'composer.json',
  'go.mod',
  'static.json',
] as const;

/** Line-based files, whose values a carriage return would corrupt. */
const PLAIN_LINES = /^(?:Procfile|runtime\.txt|\.slugignore|\.nvmrc|\.\w+-version)$/;

const known = new Set<string>(KNOWN_FILES);

export function isKnownFile(name: string): boolean {
  return known.has(name);
}

/** Finds known files with the wrong letter case or extension (`Procfile.txt`), unless the correct name also exists. */
export function misnamedFiles(
  names: readonly string[],
): readonly { readonly found: string; readonly meant: string }[] {
  return KNOWN_FILES.flatMap((meant) => {
    if (names.includes(meant)) return [];
    const lower = meant.toLowerCase();
    const others = [lower, `${lower}.txt`, lower.replace(/\.yml$/, '.yaml')];
    const found = names.toSorted().find((name) => others.includes(name.toLowerCase()));
    return found === undefined ? [] : [{ found, meant }];
  });
}

/**
 * Converts a known file to UTF-8 without a byte order mark, for tools that require it.
 * @returns null if nothing changes or the encoding is unknown
 */
export function cleanContent(name: string, bytes: Uint8Array): Uint8Array | null {
  const text = decodeText(bytes);
  if (isGarbled(text)) return null;
  const clean = Buffer.from(PLAIN_LINES.test(name) ? text.replaceAll(/\r\n?/g, '\n') : text);
  return clean.equals(bytes) ? null : clean;
}
