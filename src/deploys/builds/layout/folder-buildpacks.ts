const VARIABLES: readonly (readonly [RegExp, string])[] = [
  [/\/lstoll\/heroku-buildpack-monorepo\b/, 'APP_BASE'],
  [/\/timanovsky\/subdir-heroku-buildpack\b/, 'PROJECT_PATH'],
];

/** For a buildpack that only moves a folder to the root, the config var that names the folder. Otherwise null. */
export function folderVariableOf(buildpack: string): string | null {
  return VARIABLES.find(([pattern]) => pattern.test(buildpack))?.[1] ?? null;
}
