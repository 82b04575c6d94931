/*
 * Entry point of the `kith` CLI, started by the launcher cli/kith. Each command has one file in cli/commands/ and an entry
 * in cli/command-groups.ts. Shared code is in cli/lib/: line/ parses the command line, api/ connects to a peer, and print/
 * formats output. After changing a command, regenerate docs/reference/commands.md with
 * `node scripts/cli-doc.ts`.
 */
import { processWorld } from './lib/line/world.ts';
import { runCli } from './lib/line/run-cli.ts';

// A closed pipe, as in `kith logs | head`, is not a failure.
process.stdout.on('error', (error: NodeJS.ErrnoException) => process.exit(error.code === 'EPIPE' ? 0 : 1));

// The bundle is CommonJS, which has no top-level await. This is Node's status for an await that never settles.
process.exitCode = 13;
void runCli(process.argv.slice(2), processWorld()).then((status) => {
  // Flush stdout, then exit explicitly so that keep-alive sockets do not delay the exit.
  process.stdout.write('', () => process.exit(status));
});
