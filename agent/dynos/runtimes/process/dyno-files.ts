import { chmod, chown, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run, UNTIL_STUCK } from '../../../../outside/run.ts';
import { removeTree } from '../../../lib/files/remove-tree.ts';
import { textOrEmpty } from '../../../lib/files/text-or-empty.ts';

export const HOST_RESOLVER = '/etc/resolv.conf';

/** Paths of a dyno's files, all of which are deleted when the dyno is removed. */
export type DynoFiles = {
  readonly dir: string;
  /** The dyno's private copy of the slug. */ readonly app: string;
  readonly tmp: string;
  /** passwd, group, hosts and resolv.conf for its /etc. */ readonly etc: string;
  readonly outPath: string;
  readonly inPath: string;
  readonly errPath: string;
};

export function dynoFiles(dir: string): DynoFiles {
  const at = (name: string): string => join(dir, name);
  return {
    dir,
    app: at('app'),
    tmp: at('tmp'),
    etc: at('etc'),
    outPath: at('out'),
    inPath: at('in'),
    errPath: at('err'),
  };
}

/**
 * Creates a dyno's directories, /etc files and FIFOs.
 * @param fillApp creates and populates the `app` directory, which is otherwise created empty
 */
export async function makeDynoFiles(
  files: DynoFiles,
  options: { hostname: string; uid: number | null; fillApp?: (dest: string) => Promise<void> },
): Promise<void> {
  const { hostname, uid, fillApp } = options;
  await mkdir(files.dir, { recursive: true, mode: 0o711 });
  await Promise.all([
    mkdir(files.tmp, { mode: 0o700 }),
    writeEtc(files.etc, hostname, uid ?? process.getuid?.() ?? 0),
    makeFifos([files.outPath, files.inPath, files.errPath], uid),
    fillApp === undefined ? mkdir(files.app) : fillApp(files.app),
  ]);
  await chmod(files.app, 0o700);
  if (uid === null) return;
  await chown(files.tmp, uid, uid);
  await run('chown', ['-hR', `${uid}:${uid}`, files.app], UNTIL_STUCK);
}

/** The FIFOs must belong to `uid`, because opening /dev/stdout reopens the FIFO. */
export async function makeFifos(paths: readonly string[], uid: number | null): Promise<void> {
  await run('mkfifo', ['-m', '600', ...paths], UNTIL_STUCK);
  if (uid !== null) await Promise.all(paths.map((path) => chown(path, uid, uid)));
}

export async function removeDynoFiles(files: DynoFiles): Promise<void> {
  // A process that is being killed may still add files.
  await removeTree(files.dir).catch(() => rm(files.dir, { recursive: true, force: true, maxRetries: 3 }));
}

/** Writes the minimum that programs need to look up their user, their group and names. */
async function writeEtc(dir: string, hostname: string, uid: number): Promise<void> {
  await mkdir(dir, { mode: 0o755 });
  const hosts = await readFile('/etc/hosts', 'utf8').catch(() => '127.0.0.1 localhost\n::1 localhost\n');
  const root = 'root:x:0:0:root:/:/usr/sbin/nologin\n';
  const passwd = `${uid === 0 ? '' : root}dyno:x:${uid}:${uid}:dyno:/app:/bin/bash\n`;
  const group = `${uid === 0 ? '' : 'root:x:0:\n'}dyno:x:${uid}:\n`;
  await Promise.all([
    writeFile(join(dir, 'passwd'), passwd, { mode: 0o644 }),
    writeFile(join(dir, 'group'), group, { mode: 0o644 }),
    writeFile(join(dir, 'hosts'), `${hosts}\n127.0.0.1 ${hostname}\n`, { mode: 0o644 }),
    writeFile(join(dir, 'resolv.conf'), textOrEmpty(HOST_RESOLVER), { mode: 0o644 }),
  ]);
}
