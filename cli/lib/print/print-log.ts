import type { Context } from '../line/context.ts';
import { paintLogLine } from './log-paint.ts';

/** Prints log lines with one write, and waits if the output is behind. */
export async function printLog(
  { screen, world }: Pick<Context, 'screen' | 'world'>,
  lines: readonly string[],
): Promise<void> {
  if (lines.length === 0) return;
  const shown = lines.map((line) =>
    screen.isJson ? JSON.stringify(line) : paintLogLine(line, screen.paint),
  );
  if (!world.stdout.write(`${shown.join('\n')}\n`))
    await new Promise((resolve) => world.stdout.once('drain', resolve));
}
