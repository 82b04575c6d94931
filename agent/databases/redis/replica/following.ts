import type { ReplicaDyno } from '../../../../src/interfaces/replicas.ts';
import type { RedisAdmin } from '../redis-server.ts';
import { confirm } from './confirmation.ts';
import type { ServerState } from './server-state.ts';
import { applyUsers, followerLogin, markAsFollower, type Login } from './users.ts';

/** The primary pings each second, and Redis rounds this count up or down. */
const UNHEARD_SECONDS_MAX = 2;
const CONFIRM_AGAIN_MS = 1_000;
const UNLINKED_MS_MAX = 10_000;
const UNLINKED =
  "The follower cannot copy from the primary. Check its free space, its network and the server's log";

/** Keeps a server following under one name. */
export class Following {
  readonly name: string;
  problem: string | null = null;
  readonly #admin: RedisAdmin;
  readonly #dyno: ReplicaDyno;
  readonly #login: Login;
  #isConnected = false;
  #usersVersion: string | null = null;
  #mayConfirmAt = 0;
  #linkedAt = performance.now();

  constructor(admin: RedisAdmin, dyno: ReplicaDyno, name: string) {
    this.name = name;
    this.#admin = admin;
    this.#dyno = dyno;
    this.#login = followerLogin(name, dyno.secret);
  }

  async step(state: ServerState): Promise<void> {
    if (!this.#isConnected || state.role !== 'follower') return this.#connect();
    if (state.isStreaming || state.isCopying) this.#linkedAt = performance.now();
    if (!state.isStreaming) {
      this.problem = performance.now() - this.#linkedAt > UNLINKED_MS_MAX ? UNLINKED : null;
      return;
    }
    if (state.unheardSeconds > UNHEARD_SECONDS_MAX) {
      // A silent primary may still hear this server. Hanging up starts the time that a takeover must wait.
      await this.#admin.send('CLIENT', 'KILL', 'TYPE', 'master');
      return;
    }
    if (state.usersVersion !== this.#usersVersion) await applyUsers(this.#admin);
    this.#usersVersion = state.usersVersion;
    if (state.isConfirmed) this.problem = null;
    else if (state.isOnDisk && state.requested !== null) void this.#confirm(state.requested);
  }

  async #connect(): Promise<void> {
    const admin = this.#admin;
    const { user, password } = this.#login;
    const { host, port } = this.#dyno.upstream;
    await markAsFollower(admin);
    const [, before] = (await admin.send('CONFIG', 'GET', 'masteruser')) as readonly string[];
    await Promise.all([
      admin.send('CONFIG', 'SET', 'masteruser', user, 'masterauth', password),
      before === user ? null : admin.send('CLIENT', 'KILL', 'TYPE', 'master'),
      admin.send('REPLICAOF', host, String(port)),
    ]);
    this.#isConnected = true;
  }

  /** May outlast the order: the primary accepts it only for the same name and full sync. Never rejects. */
  async #confirm(sync: string): Promise<void> {
    if (performance.now() < this.#mayConfirmAt) return;
    this.#mayConfirmAt = Infinity;
    try {
      await confirm(this.#dyno, this.#login, sync);
    } catch (error) {
      this.problem = `The follower cannot confirm its copy to the primary: ${(error as Error).message}`;
    }
    this.#mayConfirmAt = performance.now() + CONFIRM_AGAIN_MS;
  }
}
