/* Sends requests as the Heroku CLI's libraries do, to its own servers, and prints what became of each. */
import { once } from 'node:events';
import { createServer, get, request, type ClientRequest } from 'node:http';
import type { AddressInfo } from 'node:net';

async function serve(host: string): Promise<number> {
  const server = createServer((_, response) => response.writeHead(204, { connection: 'close' }).end());
  await once(server.listen(0, host).unref(), 'listening');
  return (server.address() as AddressInfo).port;
}

const answer = (sent: ClientRequest) => once(sent.end(), 'response');
const headers = { authorization: 'Bearer secret' };
const [peerPort, port] = [await serve('127.0.0.1'), await serve('127.0.0.2')];
const other = `http://127.0.0.2:${port}/`;
const results: Record<string, string> = {};
for (const [name, send] of Object.entries({
  peer: () => answer(request({ host: '127.0.0.1', port: peerPort, headers })),
  anonymous: () => answer(request(other)),
  header: () => answer(request({ host: '127.0.0.1', hostname: '127.0.0.2', port, headers })),
  basic: () => answer(request(other, { headers: { authorization: `Basic ${btoa(':secret')}` } })),
  login: () => answer(request(new URL(`http://app:secret@127.0.0.2:${port}`))),
  query: () => answer(get(`${other}?token=secret`)),
  fetch: () => fetch(other, { headers }),
}))
  results[name] = await Promise.try<unknown, []>(send).then(() => 'answered', String);
console.log(JSON.stringify(results));
process.exit();
