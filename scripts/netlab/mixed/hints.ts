/** These give data up on purpose, read a backup, or add a host. */
const LEFT_OUT = /^(backups:|invite|join)/;
const READS = /^\w+(:info|:history)?( |$)/;
const PLACEHOLDER = /\b[A-Z]{3,}\b/;

/** The arguments of each command that these findings offer, if it changes something and runs as printed. */
export function hintedCommands(
  problems: readonly { readonly message: string; readonly hint: string }[],
): readonly (readonly string[])[] {
  const text = problems.map(({ message, hint }) => `${message} ${hint}`).join(' ');
  const lines = new Set(text.matchAll(/`kith ([^`]+)`/g).map(([, line = '']) => line));
  return [...lines]
    .filter((line) => !LEFT_OUT.test(line) && !READS.test(line) && !PLACEHOLDER.test(line))
    .map((line) => line.split(' '));
}
