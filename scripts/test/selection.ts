import { AREAS, filesOfArea, filesOfTier, hasSomeNeeds, testFiles, type Tier } from './tiers.ts';

/** The tests that a command line asks for. */
export type Selection = {
  /** Null selects every test in `files`. */
  readonly tier: Tier | null;
  readonly files: readonly string[];
  /** Install packages, start Docker, and allow the tests that need root. */
  readonly mayChangeHost: boolean;
  /** Also check format, lint and types. */
  readonly hasChecks: boolean;
};

const FLAGS = ['--ci', '--long', '--all'];

/** @returns the selection, or what is wrong with the words */
export function select(words: readonly string[]): Selection | string {
  const flags = words.filter((word) => word.startsWith('-'));
  const names = words.filter((word) => !word.startsWith('-'));
  const unknown = flags.find((flag) => !FLAGS.includes(flag));
  if (unknown !== undefined) return `Unknown flag "${unknown}". Available flags: ${FLAGS.join(', ')}`;
  const mayChangeHost = flags.length > 0;
  if (flags.includes('--long') && !flags.includes('--all')) return selectAreas(names);
  if (names.length > 0) return selectNamed(names, mayChangeHost);
  if (flags.includes('--all')) return { tier: null, files: testFiles(), mayChangeHost, hasChecks: true };
  if (!mayChangeHost) return { tier: 'quick', files: filesOfTier('quick'), mayChangeHost, hasChecks: true };
  const files = [...filesOfTier('ci'), ...filesOfTier('quick').filter(hasSomeNeeds)];
  return { tier: 'ci', files, mayChangeHost, hasChecks: false };
}

function selectAreas(names: readonly string[]): Selection | string {
  const unknown = names.find((name) => !AREAS.includes(name));
  if (unknown !== undefined) return `Unknown area "${unknown}". Available areas: ${AREAS.join(', ')}`;
  const files = AREAS.filter((area) => names.length === 0 || names.includes(area)).flatMap(filesOfArea);
  return { tier: 'long', files, mayChangeHost: true, hasChecks: false };
}

function selectNamed(names: readonly string[], mayChangeHost: boolean): Selection | string {
  const matches = (file: string, name: string): boolean =>
    `./${file}`.includes(name) || name.endsWith(`/${file}`);
  const files = testFiles().filter((file) => names.some((name) => matches(file, name)));
  const unknown = names.find((name) => !files.some((file) => matches(file, name)));
  if (unknown !== undefined)
    return `No test file has "${unknown}" in its path. Try a name such as placement/plan`;
  return { tier: null, files, mayChangeHost, hasChecks: false };
}
