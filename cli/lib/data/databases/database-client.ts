import type { Readable, Writable } from 'node:stream';
import { ONE_OFF_START_MS } from '../../../../src/dynos/life/timeouts.ts';
import { INTERNAL_HOST, INTERNAL_HOST_VARIABLE } from '../../../../src/lib/names/internal-host.ts';
import type { Context } from '../../line/context.ts';
import { runAttached } from '../../dynos/run/run-attached.ts';
import { runClient } from '../../dynos/run/run-client.ts';
import { terminalOf } from '../../line/terminal.ts';
import { shellQuote } from '../../../../src/lib/text/shell-quote.ts';

/** An invocation of `psql`, `mariadb` or `redis-cli`. The password goes in `env`, which process listings do not show. */
export type DatabaseClient = {
  readonly addon: string;
  readonly program: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Shell commands that must succeed first in a dyno. */
  readonly before?: readonly string[];
  /** The dyno's input, in place of the user's. */
  readonly stdin?: Readable;
  readonly stdout?: Writable;
};

/** Whether only dynos can reach the server. */
export function needsDyno({ site }: Context, url: URL): boolean {
  return url.hostname === INTERNAL_HOST || site !== null;
}

/**
 * Runs the client locally, or in a one-off dyno.
 * @returns the client's exit status
 */
export function runDatabaseClient(context: Context, url: URL, client: DatabaseClient): Promise<number> {
  const { program, args, env } = client;
  return needsDyno(context, url) ? inDyno(context, client) : runClient(program, args, env, context.world);
}

async function inDyno(context: Context, client: DatabaseClient): Promise<number> {
  const { addon, program, args, env, before = [] } = client;
  const { api, screen } = context;
  const world = {
    ...context.world,
    stdin: client.stdin ?? context.world.stdin,
    stdout: client.stdout ?? context.world.stdout,
  };
  const terminal = terminalOf(world, true);
  const path = await context.appPath('/dynos');
  // The peer rewrites the internal hostname in environment values, but not in arguments. Replace the first match, which
  // is the host argument, with a variable.
  const host = args.indexOf(INTERNAL_HOST);
  const words = args.map((word, at) => (at === host ? `$${INTERNAL_HOST_VARIABLE}` : shellQuote(word)));
  const label = `Running ${screen.paintErr.cyan(program)} on ${screen.app(await context.app())}`;
  const body = {
    attach: true,
    command: [...before, [program, ...words].join(' ')].join(' && '),
    env: { ...terminal.env, ...env },
    database_shell: { addon },
    ...terminal.params,
  };
  return runAttached({ api, screen, world }, terminal, label, () =>
    api.post(path, body, { timeoutMs: ONE_OFF_START_MS }),
  );
}
