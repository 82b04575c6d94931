/** An image that has only an entrypoint gives it no arguments. */
export function shownCommand(command: string): string {
  return command === '[]' ? 'the entrypoint' : command;
}

export function startLine(command: string): string {
  const shown = shownCommand(command);
  // The SQL of `kith pg:psql -c` may hold values and passwords.
  const logged = command.replace(/((?:^|&& )psql -c ).*/s, '$1…');
  return `Starting process with ${shown === command ? `command \`${logged}\`` : shown}`;
}
