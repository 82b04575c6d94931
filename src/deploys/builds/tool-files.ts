/** Tools that require one of these files at the app root, unless an option points them elsewhere. */
const TOOLS: readonly { readonly command: RegExp; readonly files: readonly [string, ...string[]] }[] = [
  { command: /^bundle exec /, files: ['Gemfile', 'gems.rb'] },
  {
    command: /^(?:npm|yarn|pnpm) (?:start|run)\b(?!.* (?:-C|--prefix|--cwd|--dir)\b)/,
    files: ['package.json'],
  },
  { command: /^pipenv run /, files: ['Pipfile', 'requirements.txt'] },
  { command: /^mix /, files: ['mix.exs'] },
];

/**
 * The file that a command's tool requires, if it is missing.
 * @param names the file names at the app root
 */
export function missingToolFile(command: string, names: readonly string[]): string | null {
  const files = TOOLS.find((each) => each.command.test(command))?.files;
  return files === undefined || files.some((file) => names.includes(file)) ? null : files[0];
}
