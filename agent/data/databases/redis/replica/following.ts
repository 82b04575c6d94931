import { NOWHERE } from '../../../../../src/data/databases/redis/replication-info.ts';
import { storedNumber, withSample, type Samples } from '../../../../../src/data/databases/redis/stamps.ts';
import { messageOf } from '../../../../../src/errors.ts';
import type { ReplicaDyno } from '../../../../../src/interfaces/replicas.ts';
import type { RedisAdmin } from '../redis-server.ts';
import type { ServerState } from './server-state.ts';
import { SyncGuard, type FollowOrder } from './sync-guard.ts';
import { Upstream } from './upstream.ts';
import { applyUsers, followerLogin, markAsFollower, type Login } from './users.ts';

/** The primary pings each second, and Redis rounds this count up or down. */
const UNHEARD_SECONDS_MAX = 2;
const CONFIRM_AGAIN_MS = 1_000;
/** See `sync-guard.ts`. */
const WRONG_PASSWORD = 'withheld';
const UNLINKED_MS_MAX = 10_000;
const UNLINKED =
  "The follower cannot copy from the primary. Check its free space, its network and the server's log";

/** Keeps a server following under one name. */
export class Following implements Disposable {
  readonly name: string;
  problem: string | null = null;
  readonly #admin: RedisAdmin;
  readonly #dyno: ReplicaDyno;
  readonly #login: Login;
  readonly #upstream: Upstream;
  /** Null while the server is linked to the primary. */
  #guard: SyncGuard | null = null;
  #hasPassword = false;
  #samples: Samples = [];
  #toldStored = 0;
  #isConnected = false;
  #usersVersion: string | null = null;
  #mayConfirmAt = 0;
  #linkedAt = performance.now();

  constructor(admin: RedisAdmin, dyno: ReplicaDyno, name: string) {
    this.name = name;
    this.#admin = admin;
    this.#dyno = dyno;
    this.#login = followerLogin(name, dyno.secret);
    this.#upstream = new Upstream(dyno, this.#login);
  }

  async step(order: FollowOrder, state: ServerState): Promise<void> {
    if (!this.#isConnected || state.role !== 'follower') return this.#connect();
    if (!state.isStreaming && !state.isCopying) return this.#link(order, state);
    this.#linkedAt = performance.now();
    this.#guard?.[Symbol.dispose]();
    this.#guard = null;
    await this.#setPassword(false);
    if (!state.isStreaming) {
      this.problem = null;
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
    if (state.isBetweenFsyncs)
      this.#samples = withSample(this.#samples, state.stamp.number, performance.now());
    if (state.isOnDisk) void this.#confirm(state);
  }

  [Symbol.dispose](): void {
    this.#guard?.[Symbol.dispose]();
    this.#upstream[Symbol.dispose]();
  }

  async #link(order: FollowOrder, state: ServerState): Promise<void> {
    this.#upstream[Symbol.dispose]();
    [this.#samples, this.#toldStored] = [[], 0];
    const guard = (this.#guard ??= new SyncGuard(this.#dyno, this.#login));
    await this.#setPassword(await guard.consents(order, state));
    if (guard.isKeeping) this.#linkedAt = performance.now();
    this.problem = guard.problem ?? (performance.now() - this.#linkedAt > UNLINKED_MS_MAX ? UNLINKED : null);
  }

  async #setPassword(isKnown: boolean): Promise<void> {
    if (isKnown === this.#hasPassword) return;
    const admin = this.#admin;
    const { host, port } = this.#dyno.upstream;
    await Promise.all([
      admin.send('CONFIG', 'SET', 'masterauth', isKnown ? this.#login.password : WRONG_PASSWORD),
      // Redis would wait up to a second before its next attempt.
      ...(isKnown ? [admin.send('REPLICAOF', ...NOWHERE), admin.send('REPLICAOF', host, String(port))] : []),
    ]);
    this.#hasPassword = isKnown;
  }

  async #connect(): Promise<void> {
    const admin = this.#admin;
    const { user } = this.#login;
    const { host, port } = this.#dyno.upstream;
    await markAsFollower(admin);
    const [, before] = (await admin.send('CONFIG', 'GET', 'masteruser')) as readonly string[];
    await Promise.all([
      admin.send('CONFIG', 'SET', 'masteruser', user, 'masterauth', WRONG_PASSWORD),
      before === user ? null : admin.send('CLIENT', 'KILL', 'TYPE', 'master'),
      admin.send('REPLICAOF', host, String(port)),
    ]);
    this.#hasPassword = false;
    this.#isConnected = true;
  }

  /** Tells the primary what is on this disk. Never rejects. */
  async #confirm({ isConfirmed, requested }: ServerState): Promise<void> {
    const stored = storedNumber(this.#samples);
    if (performance.now() < this.#mayConfirmAt || (isConfirmed && stored === this.#toldStored)) return;
    this.#mayConfirmAt = Infinity;
    try {
      if (!isConfirmed && requested !== null) await this.#upstream.confirm(requested);
      await this.#upstream.tellStored(stored);
      this.#toldStored = stored;
    } catch (error) {
      if (!isConfirmed)
        this.problem = `The follower cannot confirm its copy to the primary: ${messageOf(error)}`;
    }
    this.#mayConfirmAt = performance.now() + CONFIRM_AGAIN_MS;
  }
}
