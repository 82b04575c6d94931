/** An image that has only an entrypoint gives it no arguments. */
export function shownCommand(command: string): string {
  return command === '[]' ? 'the entrypoint' : command;
}

export function startLine(command: string): string {
  const shown = shownCommand(command);
  return `Starting process with ${shown === command ? `command \`${command}\`` : shown}`;
}
