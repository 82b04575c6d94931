const SHOWN_MAX = 5;
const ERROR = /^(?!\s).*(?:error|exception|fatal|panic)/i;

/** The few last lines that a list shows. Many languages print the error above a long stack, so that line is kept. */
export function tellingLines(lines: readonly string[]): readonly string[] {
  const filled = lines.filter((line, index) => line.trim() !== '' && line !== lines[index - 1]);
  const at = filled.findLastIndex((line) => ERROR.test(line));
  if (at === -1 || at >= filled.length - SHOWN_MAX) return filled.slice(-SHOWN_MAX);
  return [...filled.slice(at, at + 2), '…', ...filled.slice(-2)];
}
