import type { ExecSpec } from '../../../src/interfaces/runtime.ts';

/** Whether a command's output is framed (see `SplitOutput`). A terminal has only one stream, so it never is. */
export function splitsOutput(asked: Pick<ExecSpec, 'tty' | 'splitsOutput'> | null): boolean {
  return asked !== null && asked.tty === null && asked.splitsOutput === true;
}
