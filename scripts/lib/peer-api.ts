import { request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { AgentProcess } from './agent-process.ts';

const ANSWER_MS = 120_000;

/** Calls a peer's API over its Unix socket, which needs no token. Rejects unless the status is 2xx. */
export async function askApi(
  agent: Pick<AgentProcess, 'dir' | 'name'>,
  method: string,
  path: string,
  body?: unknown,
  headers: Readonly<Record<string, string>> = {},
  withinMs: number = ANSWER_MS,
): Promise<unknown> {
  const { promise, resolve, reject } = Promise.withResolvers<unknown>();
  const call = request(
    {
      socketPath: join(agent.dir, 'kith.sock'),
      method,
      path,
      agent: false,
      timeout: withinMs,
      headers: {
        accept: 'application/vnd.heroku+json; version=3',
        'content-type': 'application/json',
        ...headers,
      },
    },
    (response) => {
      text(response).then((answer) => {
        const status = response.statusCode ?? 0;
        if (status >= 200 && status < 300) resolve(answer === '' ? null : JSON.parse(answer));
        else reject(new Error(`${method} ${path} on ${agent.name} returned ${status}: ${answer}`));
      }, reject);
    },
  );
  call.on('timeout', () => call.destroy(new Error(`${method} ${path} on ${agent.name} timed out`)));
  call.on('error', reject);
  call.end(body === undefined ? undefined : JSON.stringify(body));
  return promise;
}
