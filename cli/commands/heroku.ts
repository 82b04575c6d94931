/*
 * Runs the official Heroku CLI against a peer.
 *
 * 1. cli/lib/heroku/heroku-access.ts finds the peer's API port and a token, and writes the cluster's CA to a file.
 * 2. The Heroku CLI sends its token only to loopback, so cli/lib/heroku/forwarder.ts forwards a local port if the peer is
 *    on another host.
 * 3. The Heroku CLI runs with an environment that directs all its requests to that peer (cli/lib/heroku/heroku-env.ts).
 * 4. agent/api/one-port.ts accepts HTTP, TLS and the attach protocol on one TCP port. agent/api/rendezvous.ts implements
 *    the attach protocol. If the client's stdin is not a terminal, it waits for the client's ^D before closing.
 * 5. The Heroku CLI uses one Request-Id for concurrent requests, so agent/api/dispatch.ts also compares their contents.
 * 6. Some commands ignore that environment. cli/lib/heroku/plan-heroku.ts refuses those that would send the token to
 *    Heroku, and cli/lib/heroku/preload.cjs stops any other such request. `--env` loads it into plain `heroku`.
 *
 * In tests, test/heroku-cli/heroku.ts sends each command to a different peer than the last, and
 * test/heroku-cli/loopback-guard.ts fails any command that tries to leave loopback. Commands that read no input share a
 * process (test/heroku-cli/run-commands.ts), so the CLI's libraries load only once.
 */
import { once } from 'node:events';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand, type CommandContext } from '../lib/line/command.ts';
import type { Context } from '../lib/line/context.ts';
import { followApp } from '../lib/line/choose-cluster.ts';
import type { World } from '../lib/line/world.ts';
import { Forwarder, forwardPort } from '../lib/heroku/forwarder.ts';
import { targetOf, tokenOf, writeCa, type Target } from '../lib/heroku/heroku-access.ts';
import { registryOf } from '../lib/deploys/registry/docker.ts';
import { ownCommandFor } from '../lib/heroku/plan-heroku.ts';
import { preloadEnv } from '../lib/heroku/preload-env.ts';
import { runCli } from '../lib/line/run-cli.ts';
import { herokuEnv } from '../lib/heroku/heroku-env.ts';
import { findHeroku } from '../lib/heroku/heroku-program.ts';
import { runClient } from '../lib/dynos/run/run-client.ts';
import { exportLine } from '../lib/print/quote.ts';
import { remoteApp } from '../lib/deploys/push/git.ts';

export default defineCommand({
  args: { command: { is: 'rest', summary: 'Heroku CLI command to run, such as `ps --app blog`' } },
  flags: {
    env: { kind: 'boolean', summary: 'print shell exports for the Heroku CLI instead of running it' },
    forward: { kind: 'boolean', summary: 'with --env: forward a local port to a remote peer until Ctrl-C' },
  },
  endsFlags: true,
  details:
    "Put Kith's flags before the command and the Heroku CLI's flags after it. The Heroku CLI connects only to 127.0.0.1, so Kith forwards a local port if the peer is on another host. For pg:info, redis:cli and the like, Kith runs its own command. It refuses commands that would send the token to Heroku. See `kith help docs/reference/heroku.md` for the supported commands.",
  examples: [
    'kith heroku ps --app blog',
    'kith heroku --host 10.0.0.2:5001 run bash --app blog',
    'eval "$(kith heroku --env)" && heroku apps && git push heroku main',
    'kith heroku --host 10.0.0.2:5001 --env --forward',
  ],
  async run(context) {
    const { flags, args, world } = context;
    if (flags.forward && !flags.env)
      throw new UsageError('--forward requires --env', 'Commands are forwarded automatically when needed');
    if (flags.env === args.command.length > 0)
      throw new UsageError(
        flags.env ? '--env cannot be used with a command' : 'No command was given',
        'Run a command, as in `kith heroku apps`, or print the environment with `kith heroku --env`',
      );
    const app = appFlagIn(args.command) ?? (await defaultApp(world));
    if (app && !flags.env) await followApp(context, app);
    const own = ownCommandFor(args.command);
    if (own !== null) return runOwn(context, own, args.command.slice(1));
    const target = await targetOf(context);
    if (flags.env) return printEnv(context, target, flags.forward);
    // Kith cannot tell which of the Heroku CLI's commands change something.
    if (!args.command.includes('--json')) context.screen.sayCluster();
    await using forwarder = target.isNear ? null : await forward(target);
    const port = forwarder?.port ?? target.port;
    const env = await envFor(context, target, port);
    const [name = ''] = args.command;
    const registry = name.startsWith('container') ? { KITH_REGISTRY: await registryOf(context) } : {};
    // `heroku local` starts the user's own programs, which would inherit the preload.
    const preload = /^local(?::|$)/.test(name) ? {} : { ...preloadEnv(world.env), KITH_IN_HEROKU: '1' };
    return await runClient(findHeroku(world), args.command, { ...env, ...registry, ...preload }, world);
  },
});

/** Finds the app as the Heroku CLI does, so that all commands of a script act on the same one. */
async function defaultApp(world: World): Promise<string | undefined> {
  return world.env['HEROKU_APP'] || (await remoteApp(world, 'heroku')) || world.env['KITH_APP'];
}

function appFlagIn(words: readonly string[]): string | undefined {
  return /(?:^| )(?:-a ?|--app[ =])([a-z\d-]+)(?: |$)/.exec(words.join(' '))?.[1];
}

async function runOwn(
  { world, given, screen }: Context & Pick<CommandContext, 'given'>,
  name: string,
  words: readonly string[],
): Promise<number> {
  const app = await defaultApp(world);
  const flags = [...given.map(([flag, value]) => `--${flag}=${value}`), ...(screen.isJson ? ['--json'] : [])];
  return await runCli([name, ...flags, ...words], { ...world, env: { ...world.env, KITH_APP: app } });
}

async function envFor(context: Context, { host, isNear }: Target, port: number) {
  const { world } = context;
  const access = {
    address: `${isNear ? host : '127.0.0.1'}:${port}`,
    token: tokenOf(context),
    caFile: await writeCa(context),
    program: findHeroku(world),
  };
  return herokuEnv(access, world.env);
}

/**
 * Prefers the stable port that git remotes refer to. Falls back to any free port, since another `kith heroku` may be
 * using it.
 */
async function forward(target: Target): Promise<Forwarder> {
  try {
    return await Forwarder.open(target, forwardPort(target));
  } catch {
    return Forwarder.open(target, 0);
  }
}

async function printEnv(context: Context, target: Target, isToForward: boolean): Promise<void> {
  const { screen, world } = context;
  const port = target.isNear ? target.port : forwardPort(target);
  const env = { ...(await envFor(context, target, port)), ...preloadEnv(world.env) };
  await using forwarder = isToForward && !target.isNear ? await Forwarder.open(target, port) : null;
  if (screen.isJson) screen.json(env);
  else screen.lines(Object.entries(env).map(([name, value]) => exportLine(name, value, world.env)));
  if (target.isNear) return;
  if (forwarder === null) {
    screen.note(
      'These settings work only while `kith heroku --env --forward` is running, here or in another terminal',
    );
    return;
  }
  screen.note(`Forwarding 127.0.0.1:${port} to ${target.host}:${target.port} until Ctrl-C`);
  await interrupted();
}

async function interrupted(): Promise<void> {
  const over = new AbortController();
  const wait = (signal: NodeJS.Signals): Promise<unknown> => once(process, signal, { signal: over.signal });
  await Promise.race([wait('SIGINT'), wait('SIGTERM'), wait('SIGHUP')]);
  over.abort();
}
