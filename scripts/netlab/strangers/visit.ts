/* Runs in a visitor's network namespace. Reads a `Tour` as JSON, and prints a line for each thing that lets the visitor in. */
import { createSocket } from 'node:dgram';
import { request as requestHttp, type IncomingMessage } from 'node:http';
import { request as requestHttps } from 'node:https';
import { connect, isIPv6 } from 'node:net';
import { json } from 'node:stream/consumers';

export type Tour = {
  readonly addresses: readonly string[];
  readonly ports: readonly number[];
  /** Each is a hostname and a path. They are tried at every port that speaks HTTP or HTTPS. */
  readonly pages: readonly string[];
};

const SILENCE_MS = 3_000;
const ANSWER_MS = 60_000;
const REFUSALS = [403, 404];
/** The ports for apps send `kith.local` here. That grants nothing, and this port is tried too. */
const DASHBOARD = /^https?:\/\/kith\.local:5001\//;
/** Asks for the address of `kith.local`, which both name servers and multicast DNS answer. */
const QUESTION = Buffer.from('\0\x01\0\0\0\x01\0\0\0\0\0\0\x04kith\x05local\0\0\x01\0\x01', 'latin1');

const tour = (await json(process.stdin)) as Tour;
for (const address of tour.addresses) await Promise.all(tour.ports.map((port) => tryPort(address, port)));

async function tryPort(address: string, port: number): Promise<void> {
  const print = (what: string): void => void process.stdout.write(`${address} ${port} ${what}\n`);
  const [isOpen, hasAnswered] = await Promise.all([opensTcp(address, port), answersUdp(address, port)]);
  if (hasAnswered) print('udp');
  if (!isOpen) return;
  const schemes: string[] = [];
  // Kith's own name has a certificate on every port with TLS.
  for (const scheme of ['http', 'https'])
    if ((await ask(address, port, `${scheme}://kith.local/`)) !== null) schemes.push(scheme);
  if (schemes.length === 0) print('tcp');
  for (const url of schemes.flatMap((scheme) => tour.pages.map((page) => `${scheme}://${page}`))) {
    const { statusCode: status = 0, headers } = (await ask(address, port, url)) ?? {};
    const isSentOn = port !== 5_001 && DASHBOARD.test(headers?.location ?? '');
    if (!REFUSALS.includes(status) && !isSentOn) print(`${url} ${status === 0 ? 'no answer' : status}`);
  }
}

/** A relay can refuse a client only by closing the connection, so that does not count as open. */
function opensTcp(host: string, port: number): Promise<boolean> {
  const socket = connect({ host, port, timeout: SILENCE_MS });
  return new Promise<boolean>((resolve) => {
    socket.on('data', () => resolve(true)).on('timeout', () => resolve(!socket.connecting));
    socket.on('error', () => resolve(false)).on('close', () => resolve(false));
  }).finally(() => socket.destroy());
}

function answersUdp(address: string, port: number): Promise<boolean> {
  const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4');
  return new Promise<boolean>((resolve) => {
    socket.on('message', () => resolve(true)).on('error', () => resolve(false));
    socket.send(QUESTION, port, address);
    setTimeout(resolve, SILENCE_MS, false);
  }).finally(() => socket.close());
}

function ask(host: string, port: number, url: string): Promise<IncomingMessage | null> {
  const { protocol, hostname, pathname: path } = new URL(url);
  const headers = { host: hostname, accept: 'text/html,application/xhtml+xml' };
  const tls = { servername: 'kith.local', rejectUnauthorized: false };
  const options = { host, port, path, headers, agent: false, timeout: ANSWER_MS };
  const call = protocol === 'http:' ? requestHttp(options) : requestHttps({ ...options, ...tls });
  return new Promise<IncomingMessage | null>((resolve) => {
    call.on('response', resolve);
    call.on('error', () => resolve(null)).on('timeout', () => resolve(null));
    call.end();
  }).finally(() => call.destroy());
}
