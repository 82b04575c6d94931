import { spawn } from 'node:child_process';
import { existsSync, realpathSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import type { Order, OrderEvent, Outcome, Results } from '../../../src/api/install-messages.ts';
import { PlatformError } from '../../../src/errors.ts';
import { dropCapabilities } from '../../lib/processes/capabilities.ts';

export type Child<Result> = {
  readonly answer: (isYes: boolean) => void;
  /** Settles once the process is gone. Rejects with a `PlatformError` if the order has failed for a known reason. */
  readonly result: Promise<Result>;
};

type Options = {
  /** The only folder that a confined process can write to, and the only one that it can read besides Kith's code. */
  readonly workDir?: string;
  readonly signal: AbortSignal;
  readonly onEvent?: (event: OrderEvent) => void;
};

const ROOT = join(import.meta.dirname, '..', '..', '..');
const MAIN = join(ROOT, 'cli', 'lib', 'installs', `main${extname(import.meta.filename)}`);
const CODE = ['cli', 'src', 'outside', 'services', 'package.json'];
const HEAP_MIB_MAX = 384;
const STDERR_CHARS_MAX = 2_000;
/** What tar and npm need. */
const INHERITED_BY_UPGRADE =
  /^(?:PATH|NODE_EXTRA_CA_CERTS|NODE_COMPILE_CACHE|(?:https?|no)_proxy|npm_config_registry)$/i;

/** Carries out an order in a new process, which has none of the agent's capabilities. */
export function startChild<O extends Order>(
  order: O,
  { workDir, signal, onEvent }: Options,
): Child<Results[O['tag']]> {
  type Result = Results[O['tag']];
  signal.throwIfAborted();
  const [program, ...args] = [
    ...dropCapabilities(),
    process.execPath,
    // An upgrade must run tar and npm. It comes from an admin, whose package will replace the agent anyway.
    ...(order.tag === 'upgrade' ? [] : confinement(workDir)),
    // cli/kith explains these two.
    '--no-concurrent-recompilation',
    '--no-concurrent-sparkplug',
    MAIN,
  ];
  const child = spawn(program, args, {
    cwd: order.tag === 'upgrade' ? workDir : '/',
    env: environment(order, workDir),
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    signal,
    killSignal: 'SIGKILL',
  });
  const { promise: result, resolve, reject } = Promise.withResolvers<Result>();
  let outcome: Outcome<Result> | undefined;
  // Only a crash of Node itself, or a bug, writes to stderr.
  let said = '';
  child.on('error', ({ message }) => (said += message));
  child.stderr?.on('data', (data: Buffer) => (said = (said + data.toString()).slice(0, STDERR_CHARS_MAX)));
  child.on('message', (message: OrderEvent | Outcome<Result>) => {
    if (message.tag === 'succeeded' || message.tag === 'failed') outcome = message;
    else onEvent?.(message);
  });
  child.on('close', (status, killedBy) => {
    if (outcome?.tag === 'succeeded') resolve(outcome.result);
    else if (outcome?.tag === 'failed')
      reject(PlatformError.fromRecord({ code: 'invalid_params', ...outcome }));
    else if (order.tag === 'install' && said.includes('heap out of memory')) reject(outOfMemory());
    else reject(new Error(`The process ended with ${killedBy ?? `status ${status}`}: ${said}`));
  });
  child.once('spawn', () => child.send(order));
  return { answer: (isYes) => void child.send(isYes), result };
}

/** Node's permission model also forbids the process to start programs such as git. */
function confinement(workDir: string | undefined): readonly string[] {
  const own = workDir === undefined ? [] : [workDir];
  return [
    '--permission',
    ...[...codePaths(), ...own].map((path) => `--allow-fs-read=${path}`),
    ...own.map((path) => `--allow-fs-write=${path}`),
    `--max-old-space-size=${HEAP_MIB_MAX}`,
  ];
}

function environment(order: Order, workDir: string | undefined): NodeJS.ProcessEnv {
  if (order.tag === 'catalogue') return {};
  const { env } = process;
  if (order.tag === 'install') return { TMPDIR: workDir, TZ: order.body.time_zone };
  const inherited = Object.entries(env).filter(([name]) => INHERITED_BY_UPGRADE.test(name));
  return { ...Object.fromEntries(inherited), HOME: workDir, TMPDIR: workDir };
}

function outOfMemory(): PlatformError {
  return new PlatformError('too_large', `The install needed more than ${HEAP_MIB_MAX} MiB of memory`, {
    hint: 'Make the project smaller, or install it with the CLI',
  });
}

function codePaths(): ReadonlySet<string> {
  const paths = CODE.map((name) => join(ROOT, name));
  // npm may hoist dependencies into a `node_modules` further up.
  for (let dir = ROOT; dir !== dirname(dir); dir = dirname(dir)) paths.push(join(dir, 'node_modules'));
  return new Set(paths.filter((path) => existsSync(path)).flatMap((path) => [path, realpathSync(path)]));
}
