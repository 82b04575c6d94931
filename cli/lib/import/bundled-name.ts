const HEROKU_REPOSITORY =
  /^https:\/\/github\.com\/heroku\/heroku-buildpack-(nodejs|python|go|ruby|php|java|gradle|jvm(?=-common))(?:-common)?(?:\.git)?\/?(?:#(?:main|master|latest))?$/;

/** Replaces the URL of Heroku's buildpack for a language with the name of the bundled one, unless it is pinned. */
export function bundledName(buildpack: string): string {
  return buildpack.replace(HEROKU_REPOSITORY, 'heroku/$1');
}
