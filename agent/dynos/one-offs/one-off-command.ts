/**
 * Resolves a one-off dyno's shell command. As on Heroku, a first word that names a process type is replaced by that
 * type's command.
 */
export function commandOf(command: string, processTypes: Readonly<Record<string, string>>): string {
  const [first = '', ...rest] = command.split(' ');
  const known = Object.hasOwn(processTypes, first) ? processTypes[first] : undefined;
  return known === undefined ? command : [known, ...rest].join(' ');
}
