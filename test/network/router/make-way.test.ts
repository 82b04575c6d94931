import { once } from 'node:events';
import { get, type IncomingMessage, type ServerResponse } from 'node:http';
import { expect, test } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { makeWay, type OpenRequest } from '../../../src/network/routing/make-way.ts';
import { eventually } from '../../helpers/eventually.ts';
import { send } from './helpers/client.ts';
import { httpDyno, rawDyno } from './helpers/dynos.ts';
import {
  dial,
  endOf,
  farTarget,
  linkPort,
  listenAt,
  ownHost,
  portTable,
  routePort,
} from './helpers/ports.ts';
import { HOST, routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';

test('an urgent drain ends streams, repeats long polls and awaits slow requests, through both routers', async () => {
  const sockets = new WebSocketServer({ noServer: true });
  const posts: ServerResponse[] = [];
  const polls = new Set<ServerResponse>();
  await using old = await httpDyno(
    ({ url, method }, response) => {
      if (method === 'POST' || url === '/confirm') posts.push(response);
      else if (url === '/poll') polls.add(response.on('close', () => polls.delete(response)));
      else if (url === '/events')
        response.writeHead(200, { 'content-type': 'text/event-stream' }).write(':\n\n');
      else response.end('old');
    },
    { onUpgrade: (request, socket, head) => sockets.handleUpgrade(request, socket, head, () => {}) },
  );
  await using young = await httpDyno((_request, response) => response.end('young'));
  await using near = await startRouter();
  await using far = await startRouter();
  const members = [near.peer, far.peer];
  const local = target({ port: old.port });
  await far.handle.setTable(tableOf(routeApp([local]), { self: far.peer, members }));
  await near.handle.setTable(tableOf(routeApp([farTarget(far, old)]), { self: near.peer, members }));
  const ends: Promise<unknown>[] = [];
  const replies = [];
  for (const port of [far.handle.httpPort, near.handle.httpPort]) {
    const headers = { host: HOST };
    const socket = new WebSocket(`ws://127.0.0.1:${port}/`, { headers });
    await once(socket, 'open');
    const [events] = (await once(get({ host: '127.0.0.1', port, path: '/events', headers }), 'response')) as [
      IncomingMessage,
    ];
    ends.push(once(socket, 'close'), once(events.resume(), 'error'));
    // Leaves a kept connection, so that the local request can take the shortcut.
    await send(port);
    const count = posts.length;
    replies.push(send(port, { path: '/confirm' }));
    // It is older than the poll, so it would be repeated first.
    await eventually(() => posts.length > count);
    await send(port);
    replies.push(send(port, { path: '/poll' }), send(port, { method: 'POST', body: 'note' }));
  }
  await eventually(() => posts.length === 4 && polls.size === 2);

  const drained = far.handle.drained(local.dyno, AbortSignal.timeout(60_000), true);
  await Promise.all(ends);
  await eventually(() => polls.size === 0);
  for (const post of posts) post.end('saved');
  await drained;
  replies.push(send(near.handle.httpPort, { method: 'POST', body: 'late' }));
  await near.handle.setTable(tableOf(routeApp([target({ port: young.port })]), { self: near.peer, members }));
  await far.handle.setTable(tableOf(routeApp([farTarget(near, young)]), { self: far.peer, members }));
  expect((await Promise.all(replies)).map(({ body }) => body)).toEqual([
    'saved',
    'young',
    'saved',
    'saved',
    'young',
    'saved',
    'young',
  ]);
});

test('an urgent drain closes idle TCP connections, through both routers', async () => {
  await using dyno = await rawDyno((socket) => socket.on('end', () => socket.end()).write('hello'));
  await using near = await startRouter();
  await using far = await startRouter();
  const local = target({ port: dyno.port });
  const hosts = [await linkPort(near, far, dyno), ownHost()] as const;
  await listenAt(
    far,
    portTable(hosts[1], routePort([local]), { self: far.peer, members: [near.peer, far.peer] }),
  );
  const ends = [];
  for (const host of hosts) {
    const socket = await eventually(() => dial(host).catch(() => undefined));
    await once(socket, 'data');
    ends.push(endOf(socket));
  }
  await far.handle.drained(local.dyno, AbortSignal.timeout(60_000), true);
  await Promise.all(ends);
  await eventually(() => dyno.sockets.size === 0);
});

function post(type: string): OpenRequest['request'] {
  return {
    method: 'POST',
    target: '/',
    body: 'chunked',
    headers: [{ name: 'Content-Type', key: 'content-type', value: type }],
  };
}

function asking(target: string, accept = '*/*'): Partial<OpenRequest> {
  return {
    request: { method: 'GET', target, body: 0, headers: [{ name: 'Accept', key: 'accept', value: accept }] },
  };
}

function answer(type: string, body: number | 'chunked' = 'chunked', status = 200): OpenRequest['response'] {
  return { status, body, headers: post(type).headers };
}

test.each<[string, string, Partial<OpenRequest>]>([
  ['a young long poll', 'wait', { ...asking('/poll'), ageMs: 1_000 }],
  ['a slow GET', 'wait', { ...asking('/confirm?order=7'), ageMs: 25_000 }],
  ['a slow job', 'wait', asking('/cron/sync')],
  ['a slow list', 'wait', asking('/orders?since=2020')],
  ['a vote', 'wait', asking('/poll/7/vote')],
  ['a link to a poll', 'wait', asking('/poll?vote=3', 'text/html,*/*')],
  ["Socket.IO's long poll", 'repeat', asking('/socket.io/?EIO=4&transport=polling&sid=a')],
  ["Matrix's long poll", 'repeat', asking('/_matrix/client/v3/sync?timeout=30000')],
  ["Syncthing's long poll", 'repeat', asking('/rest/events?since=5')],
  ['an event stream without a head', 'repeat', asking('/live', 'text/event-stream')],
  ['a slow unary gRPC call', 'wait', { request: post('application/grpc') }],
  ["a gRPC client's stream", 'end', { request: post('application/grpc'), isSent: false }],
  [
    "a gRPC server's stream",
    'end',
    { request: post('application/grpc'), response: answer('application/grpc') },
  ],
  ['an upload', 'wait', { request: post('image/png'), isSent: false }],
  ['a stalled download', 'wait', { response: answer('video/mp4', 1e9), isBlocked: true }],
  ['a paused video', 'end', { response: answer('video/mp4', 1e9, 206), isBlocked: true }],
  [
    'a resumed download on a slow link',
    'wait',
    { response: answer('application/zip', 1e9, 206), isBlocked: true },
  ],
  ['a gRPC upload', 'wait', { request: post('application/grpc'), isSent: false, bytes: 1e8, quietMs: 0 }],
  [
    'a gRPC upload to a busy dyno',
    'wait',
    { request: post('application/grpc'), isSent: false, isBlocked: true },
  ],
  [
    'a chat reply in events',
    'wait',
    { request: post('application/json'), response: answer('text/event-stream'), quietMs: 100 },
  ],
  [
    'a chat reply in JSON lines',
    'wait',
    { request: post('application/json'), response: answer('application/x-ndjson'), quietMs: 100 },
  ],
  [
    'a subscription by POST',
    'end',
    { request: post('application/json'), response: answer('text/event-stream'), ageMs: 60_000 },
  ],
  [
    'a JSON export between two queries',
    'wait',
    { response: answer('application/x-ndjson'), bytes: 1e8, quietMs: 900 },
  ],
  ['a page that is sent in parts', 'wait', { response: answer('text/html') }],
  ['a followed log', 'end', { response: answer('text/plain'), ageMs: 60_000, quietMs: 0 }],
  ['a long export', 'wait', { response: answer('text/csv'), ageMs: 60_000, bytes: 1e8 }],
])('the rule for %s is to %s', (_name, way, fields) => {
  const request = { method: 'GET', target: '/', headers: [], body: 0 };
  const pace = { bytes: 100, isBlocked: false, ageMs: 5_000, quietMs: 5_000 };
  expect(makeWay({ request, response: null, isSent: true, ...pace, ...fields })).toBe(way);
});
