import { PassThrough, Writable, type Duplex } from 'node:stream';
import { readScript } from '../../../outside/read-script.ts';
import { asError, PlatformError, type ErrorRecord } from '../../../src/errors.ts';
import type { AppId } from '../../../src/ids.ts';
import {
  encodeFrame,
  FRAME,
  FrameDecoder,
  parseExit,
  parseRecord,
  framesOf,
} from '../../../src/api/dynos/attach-frames.ts';
import { primaryDyno, serverAt } from '../../../src/lib/databases/servers.ts';
import type { LocalPeer, OneOffRequest } from '../../../src/interfaces/local-peer.ts';
import { shellQuote } from '../../../src/lib/text/shell-quote.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { whenDrained } from '../../lib/waiting/when-drained.ts';
import { MarkedOutput, SAID_LENGTH_MAX } from '../lib/marked-output.ts';
import type { Running } from './program.ts';

/** The primary dyno of a database server that Kith runs. */
export type ServerDyno = {
  /** Runs one of the server's client programs inside the dyno. */
  start(program: string, args: readonly string[], env: Readonly<Record<string, string>>): Promise<Running>;
};

type Env = Readonly<Record<string, string>>;

/** Looks up the server dyno for a URL in the ledger. Returns null if Kith does not run that server. */
export type ServerDynoAt = (url: URL) => ServerDyno | null;

const RUN = readScript(import.meta.dirname, 'server-dyno.sh', { SAID_LENGTH_MAX });

export function serverDynoAt(localPeer: LocalPeer): ServerDynoAt {
  return (url) => {
    const app = serverAt(localPeer.view(), url);
    return app === null ? null : { start: (...program) => startInServer(localPeer, app, program) };
  };
}

export async function startInServer(
  localPeer: LocalPeer,
  id: AppId,
  [program, args, env]: Parameters<ServerDyno['start']>,
): Promise<Running> {
  const app = localPeer.view().apps.get(id);
  const dyno = app === undefined ? null : primaryDyno(app, localPeer.peers());
  if (dyno?.phase !== 'up') {
    const name = app?.name ?? id;
    throw new PlatformError('unavailable', `Cannot run ${program}: the server "${name}" is not up`, {
      hint: `See \`kith ps -a ${name}\``,
    });
  }
  const place = { app: id, dyno: dyno.dyno, name: `${dyno.type}.${dyno.index}`, peer: dyno.peer };
  // Inside the dyno, the server listens on $PORT, not on the internal port that clients use.
  const here = { PGHOST: '127.0.0.1', LC_ALL: 'C.UTF-8' };
  const words = [program, ...args].map(shellQuote).join(' ');
  const command = `export PGPORT=$PORT MYSQL_TCP_PORT=$PORT; set -- ${words}\n${RUN}`;
  const { PGPORT: _port, ...others } = env;
  return await follow({ ...others, ...here }, (all) =>
    localPeer.execIn(place, { command, env: all, tty: null }, BY_KITH),
  );
}

/** Runs a script in a one-off dyno of a server's app. */
export async function startBesideServer(
  localPeer: LocalPeer,
  request: Pick<OneOffRequest, 'app' | 'type' | 'env' | 'release' | 'peers'>,
  script: string,
  size: string | null = null,
): Promise<Running> {
  // The command itself appears in the log and in `kith ps`.
  const env = {
    ...request.env,
    LC_ALL: 'C.UTF-8',
    KITH_SCRIPT: `set -- bash -c ${shellQuote(script)}\n${RUN}`,
  };
  const oneOff = { ...request, command: 'bash -c "$KITH_SCRIPT"', size, attach: { tty: null } };
  return await follow(env, async (all) => {
    const { attach } = await localPeer.runOneOff({ ...oneOff, env: all, isTool: true }, BY_KITH);
    if (attach === null) throw new Error('An attached one-off dyno has no stream');
    return attach;
  });
}

/** Starts a script that includes end-mark.sh, and adapts its attach stream to `Running`. */
export async function follow(env: Env, start: (env: Env) => Promise<Duplex>): Promise<Running> {
  const output = new MarkedOutput();
  const stream = await start({ ...env, KITH_MARK: output.mark });
  const stdout = new PassThrough();
  let isOpen = true;
  const endInput = (): void => {
    if (isOpen) stream.write(encodeFrame(FRAME.eof));
    isOpen = false;
  };
  const stdin = new Writable({
    write(chunk: Buffer, _encoding, done) {
      if (isOpen && chunk.length > 0) stream.write(framesOf(FRAME.data, chunk));
      whenDrained(stream, done);
    },
    final(done) {
      endInput();
      done();
    },
  });
  stream.on('error', () => {});
  const ended = pump(stream, stdout, output, endInput).catch((error: unknown) => asError(error));
  void ended.then(() => {
    stdout.end();
    stream.destroy();
  });
  return { stdin, stdout, ended, kill: () => void stream.destroy() };
}

/** @returns the program's error output, or null if it succeeded and all its output has arrived */
async function pump(
  stream: Duplex,
  stdout: PassThrough,
  output: MarkedOutput,
  onMark: () => void,
): Promise<string | null> {
  const decoder = new FrameDecoder();
  for await (const chunk of stream as AsyncIterable<Uint8Array>) {
    for (const { type, payload } of decoder.push(chunk)) {
      if (type === FRAME.data) {
        const bytes = output.push(payload);
        if (output.said !== null) onMark();
        if (bytes.length > 0) stdout.write(bytes);
        // A killed program must end even if nobody reads, or it would count against the host's limit for ever.
        await new Promise<void>((resolve) => whenDrained(stdout, resolve, stream));
      } else if (type === FRAME.exit) {
        if (parseExit(payload).status !== 0) return output.said?.trim() ?? '';
        if (output.said !== null) return null;
        throw new PlatformError('unavailable', "The end of the server's answer was lost", {
          hint: 'Try again',
        });
      } else if (type === FRAME.error) {
        throw PlatformError.fromRecord(parseRecord(payload, 'error') as ErrorRecord);
      }
    }
  }
  throw new PlatformError('unavailable', 'Lost the connection to the server during the dump or restore', {
    hint: 'Try again once it is up',
  });
}
