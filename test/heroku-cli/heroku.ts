import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll } from 'vitest';
import { herokuEnv } from '../../cli/lib/heroku/heroku-env.ts';
import { ROOT } from '../../scripts/lib/agent-process.ts';
import { must, run, type Ran } from '../../scripts/lib/kith.ts';
import type { ClusterResource } from '../../src/api/hosts/cluster.ts';
import { WAIT_MS, type Cluster } from '../cluster/cluster.ts';
import type { Peer } from '../cluster/peer.ts';
import { eventually } from '../helpers/eventually.ts';
import { CommandProcess } from './command-process.ts';

/** The official CLI as npm installed it. */
export const PROGRAM = join(ROOT, 'node_modules', '.bin', 'heroku');
const GUARD = pathToFileURL(join(import.meta.dirname, 'loopback-guard.ts')).href;
const COMMAND_MS = 300_000;
/** Extra long, because each Heroku CLI command takes a second even on an idle host. */
const SHOW_MS = 2 * WAIT_MS;
/** Commands that read their input, or start programs that write to the terminal themselves. */
const OWN_PROCESS = /^(?:run|git|auth|certs:add)\b/;
const shared = new CommandProcess(PROGRAM);

type Options = {
  readonly input?: string;
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
};

/**
 * A Heroku CLI user with a separate home directory and one token. Commands go to the peers in turn, so every test also
 * exercises replication. `test/heroku-cli/loopback-guard.ts` fails any command that tries to connect outside loopback.
 */
export class Heroku {
  readonly home: string;
  readonly #cluster: Cluster;
  readonly #token: () => string;
  #turn = 0;

  /** @param token returns the user's token; defaults to the first peer's token */
  constructor(cluster: Cluster, name = 'home', token?: () => string) {
    this.home = join(cluster.dir, name);
    this.#cluster = cluster;
    this.#token = token ?? (() => this.#peerAt(0).token);
  }

  /** Picks the peer for the next command. */
  next(): Peer {
    const peer = this.#peerAt(this.#turn);
    this.#turn += 1;
    return peer;
  }

  /** Runs a command that may fail. Commands share one process unless they match `OWN_PROCESS`. */
  async try(args: readonly string[], options: Options = {}): Promise<Ran> {
    const env = { ...(await this.env(this.next())), ...options.env };
    const cwd = options.cwd ?? this.home;
    const ran = OWN_PROCESS.test(args[0] ?? '')
      ? await run(PROGRAM, args, { withinMs: COMMAND_MS, isBare: true, ...options, cwd, env })
      : await shared.run({ args, env, cwd }, COMMAND_MS);
    this.#assertStayedHome(args);
    return ran;
  }

  /** Runs a command that must succeed. @returns stdout, which excludes spinners (they go to stderr) */
  async run(...args: readonly string[]): Promise<string> {
    return must(await this.try(args)).stdout;
  }

  /** Runs a command once against each peer. */
  async everywhere(args: readonly string[], options: Options = {}): Promise<readonly Ran[]> {
    const all: Ran[] = [];
    for (const { length } = this.#cluster.peers; all.length < length;)
      all.push(await this.try(args, options));
    return all;
  }

  /** Runs a command that must fail. @returns its exit status, and its message on one line */
  async fails(
    ...args: readonly string[]
  ): Promise<{ readonly status: number | null; readonly said: string }> {
    const { status, stdout, stderr } = await this.try(args);
    if (status === 0) throw new Error(`"heroku ${args.join(' ')}" did not fail: ${stdout}${stderr}`);
    return { status, said: stderr.replaceAll(/[\s›]+/g, ' ').trim() };
  }

  /** Runs a command once. Throws unless its output matches all of `wanted`. */
  async prints(args: readonly string[], ...wanted: readonly (string | RegExp)[]): Promise<string> {
    const { status, stdout, stderr } = await this.try(args);
    for (const what of wanted) {
      const isThere = typeof what === 'string' ? stdout.includes(what) : what.test(stdout);
      if (!isThere)
        throw new Error(`"${args.join(' ')}" ends with ${status}, not with ${what}:\n${stdout}\n${stderr}`);
    }
    return stdout;
  }

  /** Repeats `prints`, for work that goes on after its command: dynos, logs, certificates and deprovisioning. */
  shows(args: readonly string[], ...wanted: readonly (string | RegExp)[]): Promise<string> {
    return eventually(() => this.prints(args, ...wanted), { withinMs: SHOW_MS, everyMs: 200 });
  }

  async json<T>(...args: readonly string[]): Promise<T> {
    return JSON.parse(await this.run(...args, '--json')) as T;
  }

  /**
   * Returns the environment that `kith heroku` would set for this peer,
   * with a home directory that only the CLI writes to.
   */
  async env(peer: Peer): Promise<Readonly<Record<string, string>>> {
    mkdirSync(this.home, { recursive: true });
    const path = `${dirname(process.execPath)}:${process.env['PATH'] ?? ''}`;
    const access = {
      address: new URL(peer.api).host,
      token: this.#token(),
      caFile: await this.#caFile(peer),
      program: PROGRAM,
    };
    return {
      HOME: this.home,
      PATH: path,
      XDG_CONFIG_HOME: join(this.home, '.config'),
      XDG_DATA_HOME: join(this.home, '.local/share'),
      XDG_CACHE_HOME: join(this.home, '.cache'),
      GIT_CONFIG_NOSYSTEM: '1',
      GIT_TERMINAL_PROMPT: '0',
      NO_COLOR: '1',
      TERM: 'dumb',
      // `cli/kith` sets the same cache, which `kith heroku` inherits.
      NODE_COMPILE_CACHE: join(homedir(), '.cache', 'kith', 'node'),
      NODE_OPTIONS: `--import=${GUARD} --disable-warning=ExperimentalWarning`,
      KITH_TEST_OUTSIDE: this.#outside,
      ...herokuEnv(access, { PATH: path, GIT_SSL_CAINFO: process.env['GIT_SSL_CAINFO'] }),
    };
  }

  async #caFile(peer: Peer): Promise<string> {
    const file = join(this.home, 'ca.pem');
    if (existsSync(file)) return file;
    const { ca_cert: pem } = await peer.call<ClusterResource>('/kith/cluster');
    writeFileSync(file, pem ?? '');
    return file;
  }

  get #outside(): string {
    return join(this.home, 'outside');
  }

  #assertStayedHome(args: readonly string[]): void {
    if (!existsSync(this.#outside)) return;
    throw new Error(`"heroku ${args.join(' ')}" left loopback: ${readFileSync(this.#outside, 'utf8')}`);
  }

  #peerAt(turn: number): Peer {
    const { peers } = this.#cluster;
    const peer = peers[turn % peers.length];
    if (peer === undefined) throw new Error('The cluster has no peers');
    return peer;
  }
}

/** The admin of a shared cluster. The CLI's process grows with each command, so it ends with the test file. */
export function useHeroku(cluster: Cluster): Heroku {
  afterAll(() => shared.end());
  return new Heroku(cluster);
}
