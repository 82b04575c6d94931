/*
 * A command in a hint must run from any folder, so it names its app. Code that does not know the name writes `-a APP`,
 * and the API, the CLI and the build output fill in the app that they act on. `--app APP` stays, for the user to
 * choose. `test/hints.test.ts` checks every command.
 */

const PLACEHOLDER = /(\bkith [a-z][^`\n]{0,300}? -a )APP(?![\w-])/g;

/** Puts the app's name into the commands in `text`. */
export function nameApp(text: string, app: string | undefined): string {
  return app === undefined ? text : text.replace(PLACEHOLDER, (_, command: string) => command + app);
}
