import { decodeText } from '../../lib/text/decode-text.ts';
import { isGarbled } from '../../lib/text/is-garbled.ts';
import { withoutFence, withPlainSpaces } from '../../lib/text/pasted-text.ts';
import { withColons } from './procfile.ts';

/** Root files that control how an app is built and run. */
export const KNOWN_FILES: readonly string[] = [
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
  '.tool-versions',
  '.deno-version',
  '.dvmrc',
];

/** The buildpacks read only UTF-8, so Kith converts these. */
export const CONVERTED_FILES: readonly string[] = [
  ...KNOWN_FILES,
  'system.properties',
  'Pipfile.lock',
  'Gemfile.lock',
  '.flaskenv',
];

/** Never read under another name: they change the kind of build or belong to another tool, so a rename may be meant. */
export const EXACT_FILES: readonly string[] = [
  'Dockerfile',
  '.dockerignore',
  'pom.xml',
  'build.gradle',
  'build.gradle.kts',
  'gradle.properties',
  '.tool-versions',
  '.deno-version',
  '.dvmrc',
  'deno.json',
  'deno.jsonc',
  'pnpm-workspace.yaml',
  '.npmrc',
  '.yarnrc.yml',
  '.user.ini',
  '.profile',
];

/** Line-based files, whose values a carriage return would corrupt. */
const PLAIN_LINES = /^(?:Procfile|heroku\.yml|runtime\.txt|\.slugignore|\.nvmrc|\.\w+-version)$/;
/** These hold only names and numbers. */
const PLAIN_WORDS = /^(?:Aptfile|runtime\.txt|\.[dn]vmrc|\.\w+-versions?)$/;

/**
 * Converts a known file to UTF-8 without a byte order mark, for tools that require it, and removes traces of pasting.
 * @returns null if nothing changes or the encoding is unknown
 */
export function cleanContent(name: string, bytes: Uint8Array): Uint8Array | null {
  const written = withoutFence(decodeText(bytes));
  if (isGarbled(written)) return null;
  const text = PLAIN_WORDS.test(name) ? withPlainSpaces(written) : written;
  const lines = PLAIN_LINES.test(name) ? text.replaceAll(/\r\n?/g, '\n') : text;
  // Buildpacks read only the usual form of a Procfile.
  const clean = Buffer.from(name === 'Procfile' ? withColons(lines) : lines);
  return clean.equals(bytes) ? null : clean;
}
