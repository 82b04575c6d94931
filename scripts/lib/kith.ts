import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { KITH, ROOT } from './agent-process.ts';

export type Ran = { readonly status: number | null; readonly stdout: string; readonly stderr: string };

const SAID_CHARS_MAX = 1_000;

/** Runs a program until it exits. A non-zero status does not throw: use `must` for that. */
export async function run(
  command: string,
  args: readonly string[],
  options: {
    readonly cwd?: string;
    readonly env?: Readonly<Record<string, string>>;
    readonly input?: string;
    readonly withinMs?: number;
    /** Do not inherit the environment, because a test runner's environment differs from a user's. */
    readonly isBare?: boolean;
  } = {},
): Promise<Ran> {
  const child = spawn(command, args, {
    cwd: options.cwd ?? ROOT,
    env: { ...(options.isBare === true ? {} : process.env), NO_COLOR: '1', ...options.env },
    stdio: ['pipe', 'pipe', 'pipe'],
    signal: AbortSignal.timeout(options.withinMs ?? 300_000),
    killSignal: 'SIGKILL',
  });
  child.stdin.on('error', () => {});
  child.stdin.end(options.input ?? '');
  let said = '';
  child.stderr.on('data', (data: Buffer) => (said = (said + data.toString()).slice(-SAID_CHARS_MAX)));
  const [stdout, stderr, [status]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'exit'),
  ]).catch((cause: unknown) => {
    if (!(cause instanceof Error) || cause.name !== 'AbortError') throw cause;
    throw new Error(`\`${[command, ...args].join(' ')}\` timed out. Its last errors: ${said}`, { cause });
  });
  return { status: status as number | null, stdout, stderr };
}

export function must(ran: Ran): Ran {
  if (ran.status === 0) return ran;
  throw new Error(`Command exited with status ${ran.status}: ${ran.stderr.trim() || ran.stdout.trim()}`);
}

/** Runs the CLI against one peer over its Unix socket. */
export function kith(
  dir: string,
  args: readonly string[],
  options: Parameters<typeof run>[2] & { readonly program?: string } = {},
): Promise<Ran> {
  const env = { ...options.env, KITH_HOST: `unix:${join(dir, 'kith.sock')}` };
  return run(options.program ?? KITH, args, { ...options, env });
}
