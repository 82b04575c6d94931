/*
 * The agent's entry point. It prints one JSON line on stdout when it is ready, and logs to stderr. A terminal gets
 * plain text instead.
 *
 * - SIGTERM and SIGINT hand the dynos over to other peers, then stop everything on this host.
 * - SIGHUP stops only the agent. Dynos and the router keep running, and the next agent adopts them.
 * - A second signal exits immediately.
 */
import { flushCompileCache } from 'node:module';
import { isatty } from 'node:tty';
import { pino } from 'pino';
import { messageOf, PlatformError } from '../src/errors.ts';
import type { CloseMode } from './boot/context.ts';
import { greeting, readableLog } from './boot/terminal.ts';
import { explainDenied } from './deploys/lib/foreign-files.ts';
import { explainNoSpace } from './lib/files/no-space.ts';
import { keepReturningMemory } from './lib/processes/return-memory.ts';
import { AGENT_USAGE, findDataDir, defaultDataDir, readConfig } from './boot/config/config.ts';
import { startChosenVersion, switchVersion } from './hosts/upgrades/launch.ts';

const FLUSH_MS = 1_000;
const SWITCH_MS = 15_000;

async function main(): Promise<void> {
  if (process.argv.includes('--help')) {
    process.stdout.write(`${AGENT_USAGE}\n`);
    return;
  }
  startChosenVersion(findDataDir(process.argv.slice(2), process.env));
  const config = readConfig(process.argv.slice(2), process.env, isatty(2) ? 'warn' : 'info');
  // A start is bulk work too.
  keepReturningMemory();
  // Loading takes seconds on a small host. A wrong setting, or a switch to another version, need not wait for it.
  const { openAgent } = await import('./agent.ts');
  // Builds and dynos run as other users and must be able to read unpacked files. Secret files set their own mode.
  process.umask(0o022);
  // The router and the keeper inherit the environment and must not see the invite.
  delete process.env['KITH_JOIN'];
  const log = pino(
    {
      level: config.logLevel,
      redact: ['token', '*.token', 'secret', '*.secret', 'authorization', '*.authorization'],
    },
    // Writes fail once the terminal is closed, and the agent must still stop in order.
    isatty(2)
      ? readableLog(process.stderr.on('error', () => undefined))
      : pino.destination({ dest: 2, sync: false }),
  );
  process.on('unhandledRejection', (err) => log.error({ err }, 'unhandled promise rejection'));
  process.on('uncaughtException', (err) => {
    // State is on disk and dynos keep running, so restarting is safer than continuing in an unknown state.
    log.fatal({ err }, 'agent crashed');
    log.flush(() => process.exit(70));
    // The flush never finishes if nothing reads stderr.
    setTimeout(() => process.exit(70), FLUSH_MS);
  });
  // The process that waited for the first ready line may have exited before the next one is written.
  process.stdout.on('error', (err) => log.debug({ err }, 'failed to write to stdout'));
  const stop = onSignals();
  const stopping = new AbortController();
  void stop.then(() => stopping.abort());
  for (let isFirst = true; ; isFirst = false) {
    const agent = await openAgent(isFirst ? config : { ...config, join: null }, log, stopping.signal).catch(
      async (error: unknown) => {
        if (stopping.signal.aborted && error instanceof Error && error.name === 'AbortError') process.exit(0);
        throw (
          (await explainDenied(config.dir, process.getuid?.() ?? 0, error)) ??
          explainNoSpace(config.dir, error) ??
          error
        );
      },
    );
    const dir = config.dir === defaultDataDir() ? null : config.dir;
    process.stdout.write(`${isatty(1) ? greeting(agent, dir) : JSON.stringify(agent.ready)}\n`);
    log.info({ peer: agent.ready.peer, isolation: agent.ready.isolation }, 'ready');
    // Save the cache now. A killed agent cannot save it on exit, and the next would start slowly and use more memory.
    flushCompileCache();
    const end = stop.then((how) => ({ how, isLast: true }));
    const rejoin = agent.rejoin.then((how) => ({ how, isLast: false }));
    const { how, isLast } = await Promise.race([end, rejoin]);
    // An upgrade must not leave the host without an agent because one part is slow to close.
    if (how === 'switch') setTimeout(() => switchVersion(config.dir), SWITCH_MS);
    await agent.close(how);
    if (isLast) break;
    if (how !== 'switch') continue;
    // A signal that arrived meanwhile wins. The next start tries the new version.
    if ((await Promise.race([stop, Promise.resolve(null)])) !== null) break;
    switchVersion(config.dir);
  }
  process.exit(0);
}

function onSignals(): Promise<CloseMode> {
  return new Promise((resolve) => {
    let isStopping = false;
    const on = (signal: NodeJS.Signals, how: CloseMode): void => {
      process.on(signal, () => {
        if (isStopping) process.exit(1);
        isStopping = true;
        resolve(how);
      });
    };
    on('SIGTERM', 'leave');
    on('SIGINT', 'leave');
    on('SIGHUP', 'stay');
  });
}

main().catch((error: unknown) => {
  const text =
    error instanceof PlatformError ? error.message : `The agent failed to start: ${messageOf(error)}`;
  const hint = error instanceof PlatformError && error.hint !== undefined ? `\n${error.hint}` : '';
  process.stderr.write(`${text}${hint}\n`);
  process.exit(1);
});
