/*
 * Entry point of the `kith` CLI, started by the launcher cli/kith. Each command has one file in cli/commands/ and an entry
 * in cli/command-groups.ts. Shared code is in cli/lib/: line/ parses the command line, api/ connects to a peer, and print/
 * formats output. After changing a command, regenerate docs/reference/commands.md with
 * `node scripts/cli-doc.ts`.
 */
import { processWorld } from './lib/line/world.ts';
import { runCli } from './lib/line/run-cli.ts';

function exit(status: number, outputError?: NodeJS.ErrnoException | null): never {
  // A closed pipe, as in `kith logs | head`, is not a failure.
  if (outputError == null || outputError.code === 'EPIPE') process.exit(status);
  process.stderr.write(` ›   Cannot write the output: ${outputError.message}\n`);
  process.exit(status || 1);
}

process.stdout.on('error', (error: Error) => exit(0, error));

// The bundle is CommonJS, which has no top-level await. This is Node's status for an await that never settles.
process.exitCode = 13;
void runCli(process.argv.slice(2), processWorld()).then((status) => {
  // If the last write has failed, its error event would come too late.
  const { errored } = process.stdout;
  // Flush stdout, then exit explicitly so that keep-alive sockets do not delay the exit.
  process.stdout.write('', () => exit(status, errored));
});
