import type { Commands } from './procfile.ts';

/** What a shell command cannot start without. */
export type StartNeeds = {
  /** A name to find on the PATH, or a path in the app. */
  readonly program: string;
  /** Paths in the app. */
  readonly files: readonly string[];
  /** The file that an interpreter runs. */
  readonly script?: string;
};

/** A command with these may recover from a failure, or find its program elsewhere. */
const UNPREDICTABLE = /[;|`]|\$\(|\bPATH=|(?<![&>])&(?![&>])/;
const PREFIX = /^(?:\w+=[^'"\\]*|exec|env)$/;
const INTERPRETER = /^(?:node|python3?|ruby|php|sh)$/;
const RELATIVE = /^(?:\.\/)?\w[\w.-]*(?:\/\w[\w.-]*)*$/;

/** Reads the first step of a command. Null if only running it could tell what it needs. */
export function startNeeds(command: string): StartNeeds | null {
  if (UNPREDICTABLE.test(command)) return null;
  const words = (command.split('&&')[0] ?? '').trim().split(/\s+/);
  const program = words.find((word) => !PREFIX.test(word)) ?? '';
  if (!RELATIVE.test(program)) return null;
  const isArchive = (word: string, at: number): boolean =>
    (program === 'java' && words[at - 1] === '-jar') ||
    (program === 'dotnet' && words[at - 1] === 'dotnet' && word.endsWith('.dll'));
  const first = words[words.indexOf(program) + 1] ?? '';
  const isScript =
    INTERPRETER.test(program) && RELATIVE.test(first) && /\.(?:[cm]?js|py|rb|php|sh)$/.test(first);
  return {
    program,
    files: words.filter((word, at) => isArchive(word, at) && RELATIVE.test(word)),
    ...(isScript && { script: first }),
  };
}

/** Languages whose package files often come with other apps, for docs or tools. */
const SIDE_LANGUAGES: Readonly<
  Record<string, { readonly tools: RegExp; readonly entries: readonly string[] }>
> = {
  ruby: { tools: /\b(?:bundle|rails|rackup|puma|unicorn)\b/, entries: ['config.ru'] },
  php: {
    tools: /\b(?:heroku-php-|artisan\b|vendor\/bin\/)/,
    entries: ['index.php', 'public/index.php', 'web/index.php'],
  },
};

/**
 * Whether an app clearly depends on the bundled buildpack that detected it.
 * @param has whether the app has a file
 */
export function needsBuildpack(name: string, commands: Commands, has: (path: string) => boolean): boolean {
  const language = SIDE_LANGUAGES[name];
  if (language === undefined) return true;
  if (commands['web'] !== undefined) return language.tools.test(commands['web']);
  return language.entries.some(has) || Object.values(commands).some((each) => language.tools.test(each));
}
