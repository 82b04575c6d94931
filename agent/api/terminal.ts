import type { ExecSpec, SplitOutput } from '../../src/interfaces/runtime.ts';
import type { BodyOf } from '../../src/api/endpoint.ts';
import type { dynoEndpoints } from '../../src/api/endpoints/dynos.ts';

type Params = Pick<BodyOf<typeof dynoEndpoints.exec>, 'env' | 'force_no_tty' | 'separate_stderr'>;

/** The client's environment variables, converted to strings. */
export function envOf({ env }: Params): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(env ?? {}).map(([key, value]) => [key, String(value)]));
}

/** Clients describe their terminal once, in environment variables. */
export function ttyOf(params: Params, env: Readonly<Record<string, string>>): ExecSpec['tty'] {
  if (params.force_no_tty === true) return null;
  return { columns: cells(env.COLUMNS, 80), rows: cells(env.LINES, 24), term: env.TERM || 'xterm' };
}

/** Only clients that support stderr frames request them. */
export function splitOf(params: Params): SplitOutput {
  return params.separate_stderr === true ? { splitsOutput: true } : {};
}

/** Whether the client will signal end of input. Clients without a terminal do, and they send no terminal size. */
export function endsInput(env: Readonly<Record<string, string>>): boolean {
  return env.COLUMNS === undefined;
}

function cells(text: string | undefined, fallback: number): number {
  const count = Number(text);
  return Number.isInteger(count) && count >= 1 && count <= 10_000 ? count : fallback;
}
