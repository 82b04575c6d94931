import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { Readable } from 'node:stream';
import { forFirstRequest } from '../../../outside/for-first-request.ts';
import type { DynoAddress } from '../../../src/interfaces/runtime.ts';
import type { HttpProbe, Outcome } from '../../../src/ledger/health-checks/check-types.ts';
import { isShortage } from '../../lib/processes/is-shortage.ts';
import { answered, failed, unknown, timedOut } from './outcomes.ts';
import { unlessLate } from '../../lib/waiting/unless-late.ts';
import type { PortProtocol } from '../../../src/ledger/traffic/rule-types.ts';
import { hostName } from '../../../src/network/routing/match-hostname.ts';

const BODY_LENGTH_MAX = 1024 * 1024;
const PATH_SHOWN_MAX = 40;

export type HttpTarget = DynoAddress & { readonly isHttp2: boolean; readonly protocol?: PortProtocol };

type Answer = {
  readonly status: number;
  readonly location: string | undefined;
  readonly setsCookie: boolean;
  readonly body: Readable;
};
type Headers = Readonly<Record<string, string>>;

/** Follows no redirects. */
export async function probeHttp(
  probe: HttpProbe,
  target: HttpTarget,
  timeoutMs: number,
  closing: AbortSignal,
): Promise<Outcome> {
  const what = `GET ${probe.path.replace(/\?.*/, '').slice(0, PATH_SHOWN_MAX)}`;
  const headers: Headers = {
    host: `localhost:${target.port}`,
    accept: '*/*',
    'user-agent': 'kith-health-check',
    ...Object.fromEntries(probe.headers.map(([name, value]) => [name.toLowerCase(), value])),
  };
  try {
    const outcome = await askDyno(target, { path: probe.path, headers, timeoutMs }, closing, (answer) =>
      judge(what, probe, answer),
    );
    return outcome === 'late' ? timedOut(`${what} timed out after ${timeoutMs / 1_000} s`) : outcome;
  } catch (error) {
    const cause = error as NodeJS.ErrnoException;
    return isShortage(cause) ? unknown(cause.message) : failed(`${what} failed`, cause.message);
  }
}

/** Whether the server answers a request that needs no database. Any status counts. */
export async function answersAtAll(
  target: HttpTarget,
  timeoutMs: number,
  closing: AbortSignal,
): Promise<boolean> {
  const probe = { tag: 'http', path: '/kith-health-check', content: '', headers: [] } as const;
  const outcome = await probeHttp(probe, target, timeoutMs, closing);
  return outcome.tag === 'passed' || outcome.hasAnswered === true;
}

export async function refusesConnections({ host, port }: DynoAddress, timeoutMs: number): Promise<boolean> {
  const socket = connect({ host, port });
  const isRefused = once(socket, 'connect').then(
    () => false,
    (error: unknown) => (error as NodeJS.ErrnoException).code === 'ECONNREFUSED',
  );
  return (await unlessLate(isRefused, timeoutMs).finally(() => socket.destroy())) === true;
}

/** Asks the dyno directly, so the request wakes no app and leaves no router log line. */
export async function askDyno<Result>(
  target: HttpTarget,
  request: { readonly path: string; readonly headers: Headers; readonly timeoutMs: number },
  closing: AbortSignal,
  read: (answer: Answer) => Promise<Result>,
): Promise<Result | 'late'> {
  const { path, headers, timeoutMs } = request;
  const { host, port, protocol = 'http' } = target;
  const isTls = protocol !== 'http';
  const name = hostName(headers['host'] ?? '');
  const socket: Socket = isTls
    ? connectTls({ host, port, rejectUnauthorized: false, ...(isIP(name) === 0 && { servername: name }) })
    : connect({ host, port });
  socket.on('error', () => {});
  const close = (): void => void socket.destroy(new Error('the agent is stopping'));
  closing.addEventListener('abort', close);
  try {
    const result = once(socket, isTls ? 'secureConnect' : 'connect')
      .then(() => (target.isHttp2 && !isTls ? askHttp2 : askHttp1)(socket, path, headers))
      .then(read);
    return await unlessLate(result, timeoutMs);
  } catch (error) {
    if (protocol !== 'auto' || closing.aborted) throw error;
    return await askDyno({ ...target, protocol: 'http' }, request, closing, read);
  } finally {
    closing.removeEventListener('abort', close);
    socket.destroy();
  }
}

/** Reads the whole of an ordinary body, because many servers log an error when a client leaves early. */
export async function readStart(body: Readable): Promise<string> {
  let text = '';
  for await (const chunk of body.setEncoding('utf8')) {
    text += String(chunk);
    if (text.length >= BODY_LENGTH_MAX) break;
  }
  return text;
}

async function judge(what: string, { content }: HttpProbe, { status, body }: Answer): Promise<Outcome> {
  const text = await readStart(body);
  if (status < 200 || status >= 400) return answered(`${what} returned ${status}`, text);
  return text.includes(content) ? { tag: 'passed' } : answered(`${what} lacks the expected content`, text);
}

async function askHttp1(socket: Socket, path: string, headers: Headers): Promise<Answer> {
  const request = get({ path, headers, createConnection: () => forFirstRequest(socket) }).on(
    'error',
    () => {},
  );
  const [body] = (await once(request, 'response')) as [IncomingMessage];
  return {
    status: body.statusCode ?? 0,
    location: body.headers.location,
    setsCookie: 'set-cookie' in body.headers,
    body,
  };
}

async function askHttp2(socket: Socket, path: string, { host, ...headers }: Headers): Promise<Answer> {
  const http2 = await import('node:http2');
  const session = http2.connect('http://localhost', { createConnection: () => socket }).on('error', () => {});
  const body = session.request({ ...headers, ':authority': host, ':path': path }).on('error', () => {});
  const [head] = (await once(body, 'response')) as [
    { readonly ':status': number; readonly location?: string },
  ];
  return { status: head[':status'], location: head.location, setsCookie: 'set-cookie' in head, body };
}
