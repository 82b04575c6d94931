/** A line of Heroku's `config --shell` with a backslash in the value. */
const LINE = /^(\w+)='([^'\n\\]*\\[^'\n]*)'\r?$/gm;

/**
 * Config vars whose backslashes Heroku's CLI may have doubled. Before 11.9, `config --shell` doubled each backslash in
 * a single-quoted value, which shells do not undo. The text does not reveal the CLI version, so only an odd-length run
 * of backslashes proves that none were doubled.
 * @see https://github.com/heroku/cli/pull/3833
 */
export function perhapsDoubled(text: string): readonly string[] {
  const found = [...text.matchAll(LINE)].map(([, name = '', value = '']) => ({ name, value }));
  const isDoubled = found.every(({ value }) => !value.replaceAll('\\\\', '').includes('\\'));
  return isDoubled ? found.map(({ name }) => name) : [];
}
