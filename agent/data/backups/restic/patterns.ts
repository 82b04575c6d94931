/** restic lists each byte that is not UTF-8 as U+FFFD, and silently skips a pattern that matches nothing. */
export function includeFlag(path: string): string {
  return `--include=${literalPattern(path).replaceAll('\uFFFD', '?')}`;
}

export function literalPattern(path: string): string {
  return path.replaceAll(/[\\*?[]/g, '\\$&');
}
