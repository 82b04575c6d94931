/** The input of both runtimes' wrapper.sh. NUL is a safe separator, because names and values cannot contain it. */
export function launchText(env: Readonly<Record<string, string>>, command: string): string {
  const pairs = Object.entries(env).map(([name, value]) => `${name}=${value}\0`);
  return pairs.join('') + command;
}
