import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { inNetwork } from '../lib/agent-process.ts';
import { hostProcesses, killHost } from '../lib/host-processes.ts';
import { must, run } from '../lib/kith.ts';
import { signalIfRunning } from './host.ts';
import { until } from './until.ts';

/** A backup lasts long enough to be interrupted. */
const BYTES_PER_SECOND = 4e6;

/** A folder that all hosts can mount through FUSE, or download from. */
export class LabNas implements AsyncDisposable {
  /** The mount point. */
  readonly share: string;
  /** Holds the files, and never hangs. The servers are found by this argument. */
  readonly store: string;

  constructor(labDir: string) {
    this.share = join(labDir, 'share');
    this.store = join(labDir, 'nas');
  }

  get storedBytes(): number {
    const files = readdirSync(this.store, { recursive: true, encoding: 'utf8' }).map((name) =>
      join(this.store, name),
    );
    return files.reduce((sum, file) => sum + (statSync(file, { throwIfNoEntry: false })?.size ?? 0), 0);
  }

  async mount(): Promise<void> {
    for (const folder of [this.store, this.share]) mkdirSync(folder, { recursive: true });
    const options = [`--write-rate=${BYTES_PER_SECOND}`, '-o', 'attr_timeout=0,entry_timeout=0'];
    must(await run('bindfs', [...options, this.store, this.share]));
  }

  /** Serves a folder as an archive at `url`, whose address must be in this network namespace. */
  async offer(folder: string, network: string, url: string): Promise<void> {
    const { hostname, port, pathname } = new URL(url);
    mkdirSync(this.store, { recursive: true });
    must(await run('tar', ['-czf', join(this.store, pathname), '-C', folder, '.']));
    const [command, ...front] = inNetwork(network, 'python3');
    spawn(command, [...front, '-m', 'http.server', '-d', this.store, '-b', hostname, port], {
      stdio: 'ignore',
    });
    const sockets = ['--net', network, '-Hltn', `sport = :${port}`];
    await until('the NAS to listen', async () => (await run('ss', sockets)).stdout !== '', 500);
  }

  /** Every call on the share waits until the result is disposed, as with a hard NFS mount. */
  hang(): Disposable {
    const stopped = new DisposableStack();
    for (const pid of hostProcesses(this.store)) {
      signalIfRunning(pid, 'SIGSTOP');
      stopped.defer(() => signalIfRunning(pid, 'SIGCONT'));
    }
    return stopped;
  }

  /** Call this before killing hosts, because not even SIGKILL ends a call that the share has begun. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (!existsSync(this.store)) return;
    killHost(this.store);
    await run('umount', ['--lazy', this.share]);
    await rm(this.store, { recursive: true, force: true });
  }
}
