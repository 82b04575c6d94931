import { PlatformError } from '../../errors.ts';
import type { Commands } from './procfile.ts';
import { parseYaml } from './parse-yaml.ts';

/** Default process types and config vars from the app's last buildpack. */
export type ReleaseDefaults = {
  readonly defaults: Commands;
  readonly configVars: Readonly<Record<string, string>>;
};

/** Reads `default_process_types` and `config_vars` out of the YAML that a buildpack's `bin/release` prints. The rest is ignored. */
export function parseReleaseDefaults(text: string): ReleaseDefaults {
  try {
    return readDocument(text);
  } catch (error) {
    if (!(error instanceof PlatformError)) throw error;
    // Scripts print stray lines and unquoted shell code. Their process types are still clear.
    const defaults = readLines(text);
    if (Object.keys(defaults).length === 0 && /default_process_types:(?! *\{ *\})/.test(text)) throw error;
    return { defaults, configVars: {} };
  }
}

function readDocument(text: string): ReleaseDefaults {
  const document = parseYaml(text, "the output of the buildpack's bin/release");
  const sections = new Map<string, unknown>(Object.entries(document));
  const textsOf = (key: string): Record<string, string> =>
    Object.fromEntries(
      Object.entries(sections.get(key) ?? {}).flatMap(([name, value]) =>
        typeof value === 'string' && value.trim() !== '' ? [[name, value.trim()]] : [],
      ),
    );
  // A stray line before `---` starts a separate document, which hides the real one.
  const defaults = sections.has('default_process_types') ? textsOf('default_process_types') : readLines(text);
  return { defaults, configVars: textsOf('config_vars') };
}

/** Reads the indented `type: command` lines below `default_process_types:`. */
function readLines(text: string): Commands {
  const lines = text.split(/\r?\n/).filter((line) => !/^\s*(?:#|$)|^---/.test(line));
  const start = lines.findLastIndex((line) => /^default_process_types:\s*(?:#.*)?$/.test(line));
  const below = start === -1 ? [] : lines.slice(start + 1);
  const end = below.findIndex((line) => /^\S/.test(line));
  return Object.fromEntries(
    below.slice(0, end === -1 ? undefined : end).flatMap((line) => {
      const [, type, command] = /^\s+["']?([\w-]+)["']?:\s+(\S.*)$/.exec(line) ?? [];
      return type === undefined || command === undefined ? [] : [[type, unquote(command.trimEnd())]];
    }),
  );
}

function unquote(value: string): string {
  if (/^'.*'$/.test(value)) return value.slice(1, -1).replaceAll("''", "'");
  return /^".*"$/.test(value) ? value.slice(1, -1).replaceAll(/\\(["\\])/g, '$1') : value;
}
