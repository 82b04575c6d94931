import { createServer, type Server, type Socket } from 'node:net';
import { messageOf } from '../../../src/errors.ts';
import {
  ENVELOPE,
  REQUESTS,
  type Handlers,
  type HelperMessage,
  type RequestName,
} from '../lib/network-helper/requests.ts';
import { onJsonLines, sendJson } from '../../lib/processes/json-lines.ts';

const LINE_BYTES_MAX = 1024 * 1024;
const CLIENTS_MAX = 16;
const REQUESTS_MAX = 1_024;
/** Longer than the pause between a standby's surveys, so that a takeover never waits for the helper to start. */
const QUIET_MS = 150_000;

/** Validates requests and passes them to their handlers. The socket's file mode decides who may connect. */
export class HelperServer {
  readonly listener: Server = createServer((socket) => this.#accept(socket));
  readonly #handlers: Handlers;
  readonly #clients = new Set<Socket>();
  #running = 0;
  #askedAt = performance.now();

  constructor(handlers: Handlers) {
    this.#handlers = handlers;
    this.listener.maxConnections = CLIENTS_MAX;
  }

  get isIdle(): boolean {
    return this.#running === 0 && (this.#clients.size === 0 || performance.now() - this.#askedAt > QUIET_MS);
  }

  tell(message: HelperMessage): void {
    for (const socket of this.#clients) sendJson(socket, message);
  }

  #accept(socket: Socket): void {
    this.#clients.add(socket);
    this.#askedAt = performance.now();
    socket.on('error', () => {}).on('close', () => this.#clients.delete(socket));
    const onLine = (value: unknown): void => {
      const { data } = ENVELOPE.safeParse(value);
      if (data === undefined || socket.writableLength > LINE_BYTES_MAX) socket.destroy();
      else void this.#answer(data.n, data.name, data.body).then((message) => sendJson(socket, message));
    };
    onJsonLines(socket, onLine, LINE_BYTES_MAX);
  }

  async #answer(n: number, name: string, body: unknown): Promise<HelperMessage> {
    const failed = (message: string, isUnknown = false): HelperMessage => ({
      t: 'failed',
      n,
      message,
      isUnknown,
    });
    if (!Object.hasOwn(REQUESTS, name)) return failed(`Unknown request "${name}"`, true);
    if (this.#running >= REQUESTS_MAX) return failed(`More than ${REQUESTS_MAX} requests are waiting`);
    const { data, error } = REQUESTS[name as RequestName].safeParse(body);
    if (error !== undefined) {
      const [issue] = error.issues;
      const found = `Invalid request "${name}" at "${issue?.path.join('.')}": ${issue?.message}`;
      return failed(found, issue?.code === 'unrecognized_keys');
    }
    this.#running += 1;
    this.#askedAt = performance.now();
    try {
      return { t: 'result', n, result: await this.#handlers[name as RequestName](data as never) };
    } catch (cause) {
      return failed(messageOf(cause));
    } finally {
      this.#running -= 1;
    }
  }
}
