import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { readScript } from '../../../../outside/read-script.ts';
import { moveDurably, syncFileSystem } from '../../../../outside/replace.ts';
import { resolves } from '../../../../outside/resolves.ts';
import { CliError } from '../../line/cli-error.ts';
import { DATA_DIR, SERVICE_USER } from './paths.ts';
import { runProgram, succeeds } from './program.ts';

const SOCKETS = ['kith.sock', 'router/router.sock', 'keeper/keeper.sock'];

export function hasPeer(dir: string): boolean {
  return existsSync(join(dir, 'key'));
}

/** Throws if an agent, or the router or dynos that it left running, use the directory. */
export async function mustBeUnused(dir: string): Promise<void> {
  for (const name of SOCKETS) {
    const socket = connect(join(dir, name));
    const isLive = await resolves(once(socket, 'connect'));
    socket.destroy();
    if (!isLive) continue;
    throw new CliError(`An agent that was started by hand still uses "${dir}"`, {
      hint: 'Stop it with Ctrl-C or SIGTERM, and try again. If it has exited but left its router running, start and stop it once more',
    });
  }
}

export async function mustBeMovable(from: string): Promise<void> {
  if (!hasPeer(from)) {
    throw new CliError(`"${from}" is not a data directory: it has no file "key"`, {
      hint: 'Pass the directory that you gave to `kith agent --data`',
    });
  }
  if (existsSync(DATA_DIR) && readdirSync(DATA_DIR).some((name) => name !== 'lost+found')) {
    throw new CliError(`Cannot move "${from}" to "${DATA_DIR}", which is not empty`, {
      hint: `Move "${DATA_DIR}" elsewhere and try again`,
    });
  }
  await mustBeUnused(from);
}

/** Makes `from` the service's data directory. From another disk it is copied, and the original gets another name. */
export async function moveData(from: string): Promise<string> {
  const source = realpathSync(from);
  try {
    await moveDurably(source, DATA_DIR);
    return 'done';
  } catch (error) {
    // The folder has moved, but the sync failed.
    if (!existsSync(source)) throw error;
    mkdirSync(DATA_DIR, { recursive: true, mode: 0o700 });
    // The key comes last, so that an interrupted copy does not pass for a peer's data.
    for (const names of [readdirSync(source).filter((name) => name !== 'key'), ['key']]) {
      await runProgram('cp', ['-a', '--', ...names, `${DATA_DIR}/`], { cwd: source });
      await syncFileSystem(DATA_DIR);
    }
    // A mount point cannot be renamed.
    const kept = (await succeeds('mv', ['-T', source, `${source}.moved`])) ? `${source}.moved` : source;
    return `done, you can delete the original "${kept}"`;
  }
}

/** Creates the service's user and gives it the data directory. */
export async function ownData(): Promise<void> {
  if (!(await succeeds('id', [SERVICE_USER]))) {
    const group = (await succeeds('getent', ['group', SERVICE_USER]))
      ? `--gid=${SERVICE_USER}`
      : '--user-group';
    await runProgram('useradd', [
      '--system',
      group,
      `--home-dir=${DATA_DIR}`,
      '--shell=/usr/sbin/nologin',
      SERVICE_USER,
    ]);
  }
  mkdirSync(DATA_DIR, { recursive: true, mode: 0o700 });
  const uid = Number(await runProgram('id', ['-u', SERVICE_USER]));
  const telling = [DATA_DIR, join(DATA_DIR, 'key')].filter((path) => existsSync(path));
  // Volumes of running containers must keep their owner.
  if (telling.every((path) => statSync(path).uid === uid)) return;
  await runProgram('chown', ['-hR', `${SERVICE_USER}:`, `${DATA_DIR}/.`]);
  await runProgram('chmod', ['700', DATA_DIR]);
}

export const DELETE_DATA: string = readScript(import.meta.dirname, 'shell/delete-data.sh', {
  DATA_DIR,
  SERVICE_USER,
});
