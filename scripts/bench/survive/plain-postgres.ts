import { spawn } from 'node:child_process';
import { appendFileSync, globSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inNetwork } from '../../lib/agent-process.ts';
import { killHost } from '../../lib/host-processes.ts';
import { must, run } from '../../lib/kith.ts';
import type { Access } from '../../netlab/databases/clients.ts';
import { disposeOnInterrupt } from '../../netlab/interrupt.ts';
import type { LabNetwork } from '../../netlab/network.ts';
import { until } from '../../netlab/until.ts';

export const AS_POSTGRES = ['setpriv', '--reuid=postgres', '--regid=postgres', '--clear-groups'];
const [PRIMARY, FOLLOWER] = [0, 1];
const LOOK_MS = 250;

/** PostgreSQL servers that nothing manages, on the first two hosts of a lab. */
export class PlainPostgres implements AsyncDisposable {
  readonly #dir = mkdtempSync(join(tmpdir(), 'kith-plain-pg-'));
  readonly #network: LabNetwork;
  readonly #onInterrupt = disposeOnInterrupt(this);
  #nextPort = 5_432;

  constructor(network: LabNetwork) {
    this.#network = network;
  }

  /** @param sslmode of the synchronous follower's connection, or null for no follower */
  async start(sslmode: 'disable' | 'require' | null): Promise<Access> {
    const port = this.#nextPort++;
    const data = join(this.#dir, `primary-${port}`);
    const url = `postgres://postgres@127.0.0.1:${port}/postgres`;
    const ask = (sql: string): Promise<string> => this.#run(PRIMARY, ['psql', '-XAtc', sql, url]);
    await this.#create(data, port, sslmode !== null);
    this.#serve(PRIMARY, data);
    await until('PostgreSQL to start', () => ask('SELECT 1'), LOOK_MS);
    if (sslmode !== null) {
      const copy = join(this.#dir, `follower-${port}`);
      const source = `host=${this.#network.address(PRIMARY)} port=${port} user=postgres sslmode=${sslmode}`;
      const flags = ['--write-recovery-conf', '--checkpoint=fast', '--no-sync'];
      await this.#run(FOLLOWER, [program('pg_basebackup'), ...flags, '-d', source, '-D', copy]);
      this.#serve(FOLLOWER, copy);
      const state = 'SELECT sync_state FROM pg_stat_replication';
      await until('a follower in sync', async () => (await ask(state)) === 'sync\n', LOOK_MS);
    }
    return { network: this.#network.namespace(PRIMARY), url };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    killHost(this.#dir);
    rmSync(this.#dir, { recursive: true, force: true });
    this.#onInterrupt[Symbol.dispose]();
  }

  async #create(data: string, port: number, hasFollower: boolean): Promise<void> {
    must(await run('chown', ['postgres:', this.#dir]));
    const likeKith = ['--data-checksums', '--encoding=UTF8', '--locale=C.UTF-8', '--lc-collate=C'];
    await this.#run(PRIMARY, [program('initdb'), ...likeKith, '--no-sync', '--auth=trust', data]);
    const request = 'req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -subj /CN=lab';
    const files = ['-keyout', join(data, 'server.key'), '-out', join(data, 'server.crt')];
    await this.#run(PRIMARY, ['openssl', ...request.split(' '), ...files]);
    appendFileSync(join(data, 'pg_hba.conf'), 'host replication all samenet trust\n');
    const settings = {
      port,
      listen_addresses: '*',
      unix_socket_directories: '',
      ssl: 'on',
      // System V memory goes away with the IPC namespace of a killed server.
      dynamic_shared_memory_type: 'sysv',
      synchronous_standby_names: hasFollower ? 'walreceiver' : '',
    };
    for (const [name, value] of Object.entries(settings))
      appendFileSync(join(data, 'postgresql.conf'), `${name} = '${value}'\n`);
  }

  #serve(host: number, data: string): void {
    spawn(...this.#command(host, [program('postgres'), '-D', data]), { stdio: 'ignore' });
  }

  async #run(host: number, words: readonly string[]): Promise<string> {
    return must(await run(...this.#command(host, words))).stdout;
  }

  #command(host: number, words: readonly string[]): [string, string[]] {
    const [command, ...front] = inNetwork(this.#network.namespace(host), 'unshare');
    return [command, [...front, '--ipc', '--wd=/', ...AS_POSTGRES, '--reset-env', ...words]];
  }
}

function program(name: string): string {
  return globSync(`/usr/lib/postgresql/*/bin/${name}`).toSorted().at(-1) ?? name;
}
