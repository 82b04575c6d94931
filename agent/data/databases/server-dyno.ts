import { randomUUID } from 'node:crypto';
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
import type { Running } from './program.ts';

/** The primary dyno of a database server that Kith runs. */
export type ServerDyno = {
  /** Runs one of the server's client programs inside the dyno. */
  start(program: string, args: readonly string[], env: Readonly<Record<string, string>>): Promise<Running>;
};

type Env = Readonly<Record<string, string>>;

/** Looks up the server dyno for a URL in the ledger. Returns null if Kith does not run that server. */
export type ServerDynoAt = (url: URL) => ServerDyno | null;

export const SAID_LENGTH_MAX = 2_000;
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
  const mark = `~${randomUUID()}`;
  const stream = await start({ ...env, KITH_MARK: mark });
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
  const ended = pump(stream, stdout, mark, endInput).catch((error: unknown) => asError(error));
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
  mark: string,
  onMark: () => void,
): Promise<string | null> {
  const decoder = new FrameDecoder();
  /** From the mark on, or from what may be its start. */
  let held: Buffer = Buffer.alloc(0);
  for await (const chunk of stream as AsyncIterable<Uint8Array>) {
    for (const { type, payload } of decoder.push(chunk)) {
      if (type === FRAME.data) {
        const bytes = held.length > 0 ? Buffer.concat([held, payload]) : payload;
        const at = markAt(bytes, mark);
        held = bytes.subarray(at, at + mark.length + SAID_LENGTH_MAX);
        if (held.length >= mark.length) onMark();
        if (at > 0) stdout.write(bytes.subarray(0, at));
        await new Promise<void>((resolve) => whenDrained(stdout, resolve));
      } else if (type === FRAME.exit) {
        if (parseExit(payload).status !== 0) return held.subarray(mark.length).toString().trim();
        if (held.length >= mark.length) return null;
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

/** Where the mark begins, also if its rest is still to come. Otherwise the length. */
function markAt(bytes: Buffer, mark: string): number {
  const whole = bytes.indexOf(mark);
  if (whole >= 0) return whole;
  const end = bytes.subarray(-mark.length).toString('latin1');
  const begun = end.slice(Math.max(0, end.lastIndexOf(mark.charAt(0))));
  return bytes.length - (mark.startsWith(begun) ? begun.length : 0);
}
