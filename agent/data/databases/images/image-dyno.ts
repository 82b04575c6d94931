import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { readScript } from '../../../../outside/read-script.ts';
import { mustFindApp } from '../../../../src/api/app.ts';
import { runningDynos } from '../../../../src/api/dynos/dyno.ts';
import { notFound, PlatformError } from '../../../../src/errors.ts';
import type { ServerRef } from '../../../../src/interfaces/image-servers.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { App } from '../../../../src/ledger/apps/app-types.ts';
import { quantityOf } from '../../../../src/ledger/apps/placement-rules.ts';
import { ENGINES } from '../../../../src/lib/databases/engines.ts';
import { type ImageServer, imageServersOf } from '../../../../src/lib/databases/image-servers.ts';
import { BY_KITH } from '../../../lib/by-kith.ts';
import { pause } from '../../../lib/waiting/pause.ts';
import { SAID_LENGTH_MAX } from '../../lib/marked-output.ts';
import { Program, type Running } from '../program.ts';
import { follow } from '../server-dyno.ts';

export type Survey = {
  /** False if Kith can log in only as the app's user, as with a random root password. */
  readonly isAdmin: boolean;
  readonly databases: readonly string[];
};

const script = (name: string): string => readScript(import.meta.dirname, name, { SAID_LENGTH_MAX });
const SCRIPTS = { mysql: script('mysql.sh'), postgresql: script('postgresql.sh') };
/** A first start creates the server's files. */
const START_MS = 120_000;
/** Each attempt leaves a line in the app's log. */
const RETRY_MS = 3_000;

export function clientArgv(
  { engine, port }: ImageServer,
  task: string = 'shell',
  database: string = '',
): readonly string[] {
  return ['/bin/sh', '-c', SCRIPTS[engine], 'sh', String(port), database, task];
}

/** Runs the image's own clients in the dyno of its server, on any host. The tasks are those of the scripts beside this file. */
export class ImageDyno {
  readonly app: App;
  readonly server: ImageServer;
  readonly signal: AbortSignal;
  readonly #localPeer: LocalPeer;

  constructor(localPeer: LocalPeer, { app, type }: ServerRef, signal: AbortSignal) {
    this.app = mustFindApp(localPeer.view(), app);
    const servers = imageServersOf(this.app, (key, sealed) => localPeer.open(app, key, sealed));
    const server = servers.find((each) => each.type === type);
    if (server === undefined)
      throw notFound('server', `"${this.app.name}" runs no database server as "${type}"`);
    this.server = server;
    this.signal = signal;
    this.#localPeer = localPeer;
  }

  /** False if it is scaled to 0, or has crashed. */
  get isWanted(): boolean {
    const dynos = runningDynos(this.app, this.#localPeer.peers()).filter(
      ({ type }) => type === this.server.type,
    );
    const hasCrashed = dynos.length > 0 && dynos.every(({ state }) => state === 'crashed');
    return quantityOf(this.app, this.server.type) > 0 && !hasCrashed;
  }

  /** Waits for a server that is starting. */
  async survey(): Promise<Survey> {
    for (const end = performance.now() + START_MS; this.isWanted && performance.now() < end;) {
      const said = await this.ask('survey', '', []).catch((error: unknown) => {
        // The dyno is not up yet, or is being replaced.
        if (error instanceof PlatformError && ['unavailable', 'not_found'].includes(error.code))
          return 'starting';
        throw error;
      });
      const [state, ...databases] = said.trimEnd().split('\n');
      if (state !== 'starting') return { isAdmin: state === 'admin', databases };
      await pause(RETRY_MS, this.signal);
    }
    throw this.#notRunning();
  }

  async start(
    task: string,
    database: string,
    args: readonly string[],
    env: Readonly<Record<string, string>> = {},
  ): Promise<Running> {
    const dyno = runningDynos(this.app, this.#localPeer.peers()).find(
      ({ type, state }) => type === this.server.type && state === 'up',
    );
    if (dyno === undefined) throw this.#notRunning();
    const command = JSON.stringify([...clientArgv(this.server, task, database), ...args]);
    const place = { app: this.app.id, dyno: dyno.dyno, name: dyno.name, peer: dyno.peer };
    return await follow(env, (all) =>
      this.#localPeer.execIn(place, { command, env: all, tty: null }, BY_KITH),
    );
  }

  async ask(task: string, database: string, args: readonly string[]): Promise<string> {
    return await text(Readable.from((await this.#program(task, database, args)).output()));
  }

  /** The input ends only if it is complete. */
  async feed(
    task: string,
    database: string,
    args: readonly string[],
    input: AsyncIterable<Uint8Array>,
    onOutput?: (chunk: Buffer) => void,
  ): Promise<void> {
    using program = await this.#program(task, database, args);
    await program.consume(input, onOutput);
  }

  dump(database: string | null): AsyncGenerator<Uint8Array> {
    return this.read('sql', database ?? '', null);
  }

  async *read(
    task: string,
    database: string,
    input: AsyncIterable<Uint8Array> | null,
  ): AsyncGenerator<Uint8Array> {
    const broken = new AbortController();
    using program = await this.#program(task, database, [], AbortSignal.any([this.signal, broken.signal]));
    if (input !== null) program.take(input).catch((error: unknown) => broken.abort(error));
    yield* program.output();
  }

  /** Nothing tells a large index from a stall here, so only the signal limits the time. */
  #program(
    task: string,
    database: string,
    args: readonly string[],
    signal: AbortSignal = this.signal,
  ): Promise<Program> {
    const name = `${ENGINES[this.server.engine].title}'s client`;
    return Program.start(
      name,
      () => this.start(task, database, args),
      signal,
      () => Promise.resolve(true),
    );
  }

  #notRunning(): PlatformError {
    const [{ name }, { type, engine }] = [this.app, this.server];
    return new PlatformError(
      'unavailable',
      `The ${ENGINES[engine].title} server of "${name}" is not running`,
      {
        hint:
          quantityOf(this.app, type) === 0
            ? `Start it with \`kith ps:scale ${type}=1 -a ${name}\`, and try again`
            : `See \`kith ps -a ${name}\` and \`kith logs -a ${name}\``,
      },
    );
  }
}
