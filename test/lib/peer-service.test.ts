import { readFile } from 'node:fs/promises';
import { randomBytes } from 'node:crypto';
import { PassThrough, Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { afterAll, expect, test } from 'vitest';
import { z } from 'zod';
import { askPeer, openStream, PeerUnreachable } from '../../agent/lib/peer-service/ask.ts';
import { serve, serveStream } from '../../agent/lib/peer-service/serve.ts';
import { anyReply } from '../../agent/lib/peer-service/service.ts';
import { PlatformError } from '../../src/errors.ts';
import { eventually } from '../helpers/eventually.ts';
import { startPair } from '../hosts/mesh/peers.ts';

const WAIT = { withinMs: 60_000 };
const ERROR = '"error":{"code":"not_found","message":"Nothing here"}';
const pair = await startPair();
const { low: client, high: server } = pair;
afterAll(() => pair[Symbol.asyncDispose]());

const named = (name: string) => ({ name, request: z.object({ size: z.number() }), reply: anyReply });

async function rawReply(name: string, request: string) {
  const channel = await client.open(server.self, name, AbortSignal.timeout(WAIT.withinMs));
  channel.write(request);
  return text(channel);
}

// Agents of format version 1 expect exactly these bytes.
test.for([
  ['wrapped', '{"ok":true,"value":{"size":5}}\nbytes', `{"ok":false,${ERROR}}\n`],
  ['flat', '{"ok":true,"size":5}\nbytes', `{"ok":false,${ERROR}}\n`],
  ['bare', '{"size":5}\nbytes', `{${ERROR}}\n`],
] as const)('writes and reads %s replies', async ([replyFormat, success, failure]) => {
  const service = { ...named(replyFormat), reply: z.object({ size: z.number() }), replyFormat };
  serveStream(server, service, ({ size }) => {
    if (size === 0) throw new PlatformError('not_found', 'Nothing here');
    return { reply: { size }, out: Readable.from(['bytes']) };
  });
  expect(await rawReply(replyFormat, '{"size":5}\n')).toBe(success);
  expect(await rawReply(replyFormat, '{"size":0}\n')).toBe(failure);
  const { reply, channel } = await openStream(client, server.self, service, { size: 5 }, WAIT);
  expect([reply, await text(channel)]).toEqual([{ size: 5 }, 'bytes']);
  await expect(askPeer(client, server.self, service, { size: 0 }, WAIT)).rejects.toMatchObject({
    code: 'not_found',
  });
});

test('a service without a reply line sends only bytes, and resets the channel at an error', async () => {
  serveStream(server, { ...named('none'), replyFormat: 'none' }, () => ({
    reply: null,
    out: Readable.from(['bytes']),
  }));
  expect(await rawReply('none', '{"size":5}\n')).toBe('bytes');
  await expect(rawReply('none', '{}\n')).rejects.toMatchObject({ code: 'ECONNRESET' });
});

test('carries bytes in both directions', async () => {
  serveStream(server, named('echo'), () => ({ reply: null, both: new PassThrough() }));
  const { channel } = await openStream(client, server.self, named('echo'), { size: 1 }, WAIT);
  const bytes = randomBytes(3 * 1024 ** 2);
  expect((await buffer(channel.end(bytes))).equals(bytes)).toBe(true);
});

test('output that fails does not look complete', async () => {
  const out = new PassThrough();
  serveStream(server, named('failing'), () => ({ reply: null, out }));
  const { channel } = await openStream(client, server.self, named('failing'), { size: 1 }, WAIT);
  out.destroy(new Error('disk error'));
  await expect(text(channel)).rejects.toMatchObject({ code: 'ECONNRESET' });
});

test('destroys the output when the client cancels', async () => {
  const [out, stop] = [new PassThrough(), new AbortController()];
  serveStream(server, named('endless'), () => ({ reply: null, out }));
  await openStream(client, server.self, named('endless'), { size: 1 }, { ...WAIT, signal: stop.signal });
  stop.abort();
  await eventually(() => out.destroyed, WAIT);
});

test('distinguishes a failed handler from a request that was never sent', async () => {
  serve(server, named('bug'), () => expect.fail('secret'));
  const ask = (name: string) => askPeer(client, server.self, named(name), { size: 1 }, WAIT);
  await expect(ask('bug')).rejects.toMatchObject({ code: 'internal', message: 'The host failed to answer' });
  await expect(ask('unknown')).rejects.toBeInstanceOf(PeerUnreachable);
});

test('names the cause of a system error, but not its path', async () => {
  serve(server, named('file'), () => readFile('/no/such/secret', 'utf8'));
  await expect(askPeer(client, server.self, named('file'), { size: 1 }, WAIT)).rejects.toMatchObject({
    message: 'The host failed: no such file or directory',
  });
});
