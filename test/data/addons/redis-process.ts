import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createClient } from '@redis/client';
import { eventually } from '../../helpers/eventually.ts';
import { DatabaseProcess } from './database-process.ts';
import { freePort } from '../../helpers/free-port.ts';

const PROGRAMS = ['/usr/bin/redis-server', '/usr/bin/valkey-server'];
const PASSWORD = 'sesame';

/** A real Redis server on loopback, with a password and an ACL file. */
export class RedisProcess extends DatabaseProcess {
  static async start(): Promise<RedisProcess> {
    const started = new RedisProcess('redis');
    writeFileSync(join(started.dir, 'users.acl'), `user default on >${PASSWORD} ~* &* +@all\n`, {
      mode: 0o666,
    });
    started.port = await freePort();
    await started.up();
    return started;
  }

  /** Starts or restarts the server. Users survive a restart, but data does not. */
  async up(): Promise<void> {
    const program = PROGRAMS.find((path) => existsSync(path));
    if (program === undefined) {
      throw new Error('This test requires Redis. Install it with `apt-get install redis-server`');
    }
    await this.start(program, [
      '--bind',
      '127.0.0.1',
      '--port',
      String(this.port),
      '--dir',
      this.dir,
      '--save',
      '',
      '--aclfile',
      join(this.dir, 'users.acl'),
    ]);
    await eventually(
      () => {
        this.mustRun();
        return send(this.url, 'PING');
      },
      { withinMs: 60_000 },
    );
  }

  /** The URL of a user with full permissions. */
  get url(): string {
    return `redis://:${PASSWORD}@127.0.0.1:${this.port}`;
  }
}

/** Sends one command on a new connection. */
export async function send(url: string, ...words: readonly string[]): Promise<unknown> {
  const client = createClient({ url, socket: { reconnectStrategy: false, connectTimeout: 30_000 } });
  client.on('error', () => {});
  try {
    await client.connect();
    return await client.sendCommand(words);
  } finally {
    if (client.isOpen) client.destroy();
  }
}
