import type { Commands } from './procfile.ts';

export type DenoFacts = {
  /** The file names at the app root, and `public/index.html` if it exists. */
  readonly names: readonly string[];
  /** Each command is followed by the shell scripts that it names. */
  readonly procfile: Commands | null;
  /** The web command runs a file that the app does not have. */
  readonly lacksProgram?: boolean;
  /** The texts of package.json and of deno.json or deno.jsonc. Empty for a missing file. */
  readonly manifest: string;
  readonly config: string;
};

/**
 * When to try the Deno buildpack: before Node.js, after the other languages, or not at all. A `doubtful` app has a start
 * task, but also works with another buildpack.
 */
export type DenoRank = 'first' | 'usual' | 'doubtful' | 'never';

const RUNS_DENO = /(?:^|\n)[^#\n]*(?<![\w./-])deno\s/;
const OF_DENO = /^deno\.(?:jsonc?|lock)$/;
const OF_NODE = /^(?:package-lock\.json|npm-shrinkwrap\.json|yarn\.lock|pnpm-lock\.yaml|bun\.lockb?)$/;
const OF_A_SITE = /^(?:static\.json|(?:public\/)?index\.html)$/;

/** Many apps have a deno.json only for its formatter or for JSR, so that file alone never replaces another buildpack. */
export function denoRank({ names, procfile, lacksProgram, manifest, config }: DenoFacts): DenoRank {
  const has = (pattern: RegExp): boolean => names.some((name) => pattern.test(name));
  const hasWeb = procfile?.['web'] !== undefined;
  const commands = Object.values(procfile ?? {}).join('\n');
  const runsDeno = RUNS_DENO.test(commands) && !/\bPATH=/.test(commands);
  const startsWeb = hasWeb ? runsDeno && RUNS_DENO.test(procfile['web'] ?? '') : /"start"\s*:/.test(config);
  const otherwise = startsWeb && !hasWeb ? 'doubtful' : 'never';
  if (names.includes('package.json')) {
    // The Node.js buildpack also installs Deno for a command that runs it.
    const needsNode =
      has(OF_NODE) ||
      /\b(?:node|npm|npx|yarn|pnpm|bun)\s/.test(commands) ||
      /"(?:start[^"]*|build|heroku-postbuild|workspaces)"\s*:/.test(manifest) ||
      manifest
        .split('}')
        .some(
          (part) => part.includes('ependencies"') && part.includes('"deno"', part.indexOf('ependencies"')),
        ) ||
      (!hasWeb && has(/^(?:server\.js|static\.json)$/));
    return has(OF_DENO) && startsWeb && !needsNode ? 'first' : otherwise;
  }
  if (lacksProgram === true && config.includes('deno compile')) return 'usual';
  if (!hasWeb && has(OF_A_SITE)) return otherwise;
  return (procfile === null ? has(OF_DENO) : runsDeno) ? 'usual' : otherwise;
}
