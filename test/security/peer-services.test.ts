import type { Duplex } from 'node:stream';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { DataKeys } from '../../agent/hosts/keys/data-keys.ts';
import { dataKeysService, openKeyExchange } from '../../agent/hosts/keys/key-exchange.ts';
import { askPeer } from '../../agent/lib/peer-service/ask.ts';
import { serve } from '../../agent/lib/peer-service/serve.ts';
import { anyReply } from '../../agent/lib/peer-service/service.ts';
import {
  serveOneOffs,
  startOnFirst,
  type RemoteRequest,
} from '../../agent/dynos/one-offs/remote-one-offs.ts';
import { emptyFold } from '../../src/ledger/fold.ts';
import type { View } from '../../src/ledger/view.ts';
import { PlatformError } from '../../src/errors.ts';
import { eventually } from '../helpers/eventually.ts';
import { MemoryNetwork } from '../helpers/memory-mesh.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { bareApp } from '../helpers/bare-app.ts';
import { testChores } from '../helpers/chores.ts';

/**
 * A member may be buggy, compromised or on another version. The agent must survive any input on a channel and report
 * the problem. An uncaught exception in a stream handler would crash it.
 */
const log = pino({ level: 'silent' });
const JUNK = [
  'null\n',
  '5\n',
  '"x"\n',
  '[]\n',
  '{}\n',
  '{"ok":false}\n',
  '{"ok":"yes"}\n',
  'no json\n',
  '\0\n',
];
const REQUEST = {
  app: 'app',
  release: 'release',
  size: 'Basic',
  request: { app: 'app', command: 'ls', env: {}, size: null, attach: null },
} as unknown as RemoteRequest;

const named = (name: string) => ({ name, request: z.object({}), reply: anyReply });

function twoPeers() {
  const network = new MemoryNetwork();
  return { ash: network.add('ash'), birch: network.add('birch') };
}

/** Sends data to a service and collects the response until the channel closes. */
async function say(
  { ash, birch }: ReturnType<typeof twoPeers>,
  service: string,
  text: string,
): Promise<string> {
  const channel = await ash.open(birch.self, service, AbortSignal.timeout(60_000));
  const chunks: Buffer[] = [];
  channel.on('data', (chunk: Buffer) => chunks.push(chunk)).on('error', () => undefined);
  channel.write(text);
  await eventually(() => channel.readableEnded || channel.destroyed || text === '', {
    withinMs: 40_000,
  }).catch(() => undefined);
  channel.destroy();
  return Buffer.concat(chunks).toString('utf8');
}

test('a malformed response gives the caller a readable error', async () => {
  for (const junk of JUNK) {
    const { ash, birch } = twoPeers();
    birch.serve('ask', (channel: Duplex) => {
      channel.on('error', () => undefined);
      channel.write(junk);
    });
    const asked = askPeer(ash, birch.self, named('ask'), {}, { withinMs: 20_000 });
    await expect(asked, junk).rejects.toThrow('Host "birch" did not answer "ask"');
  }
});

test('gives up on a response that never ends or never arrives', async () => {
  const { ash, birch } = twoPeers();
  birch.serve('flood', (channel: Duplex) => {
    const flood = (): void => {
      while (!channel.destroyed && channel.write(Buffer.alloc(64 * 1024, 'x'))) continue;
    };
    channel.on('error', () => undefined).on('drain', flood);
    flood();
  });
  birch.serve('silence', (channel: Duplex) => void channel.on('error', () => undefined));
  await expect(askPeer(ash, birch.self, named('flood'), {}, { withinMs: 60_000 })).rejects.toThrow(
    'did not answer "flood"',
  );
  await expect(askPeer(ash, birch.self, named('silence'), {}, { withinMs: 100 })).rejects.toThrow(
    'did not answer "silence"',
  );
  await expect(
    askPeer(ash, birch.self, named('silence'), {}, { withinMs: 100, host: 'attic' }),
  ).rejects.toMatchObject({ code: 'unavailable', message: 'The host "attic" did not answer' });
});

test('rejects a request that is not JSON, and ignores a second request on a channel', async () => {
  const peers = twoPeers();
  let heard = 0;
  serve(peers.birch, named('ask'), async () => (heard += 1));
  expect(JSON.parse(await say(peers, 'ask', '{"a":\n'))).toMatchObject({ ok: false });
  expect(await say(peers, 'ask', '{}\n{}\n{}\n')).toBe('{"ok":true,"value":1}\n');
  expect(heard).toBe(1);
});

test("does not reveal a handler's internal error to the calling peer", async () => {
  const { ash, birch } = twoPeers();
  serve(birch, named('ask'), async () => {
    throw new Error('secret detail');
  });
  const error = await askPeer(ash, birch.self, named('ask'), {}, { withinMs: 60_000 }).catch(
    (thrown: unknown) => thrown,
  );
  expect(error).toBeInstanceOf(PlatformError);
  expect(JSON.stringify((error as PlatformError).toRecord())).not.toContain('secret');
});

test('rejects a malformed one-off request without starting a dyno', async () => {
  const peers = twoPeers();
  let started = 0;
  serveOneOffs(peers.birch, async () => {
    started += 1;
    throw new Error('never');
  });
  const wrong = [
    ...JUNK,
    JSON.stringify({ ...REQUEST, size: 'HUGE' }),
    JSON.stringify({ ...REQUEST, request: { ...REQUEST.request, command: 5 } }),
    JSON.stringify({
      ...REQUEST,
      request: { ...REQUEST.request, attach: { tty: { columns: -1, rows: 1, term: '' } } },
    }),
    JSON.stringify({ ...REQUEST, request: { ...REQUEST.request, env: { A: {} } } }),
  ];
  for (const text of wrong) {
    const answer = await say(peers, 'one-off', text.endsWith('\n') ? text : `${text}\n`);
    expect(JSON.parse(answer), text).toMatchObject({ ok: false });
  }
  expect(started).toBe(0);
});

test('a malformed one-off response gives a readable error', async () => {
  for (const junk of JUNK) {
    const { ash, birch } = twoPeers();
    birch.serve('one-off', (channel: Duplex) => {
      channel.on('error', () => undefined);
      channel.write(junk);
    });
    const here = (): never => expect.fail('the other peer is there');
    const asked = startOnFirst(ash, [birch.self], REQUEST, here);
    await expect(asked, junk).rejects.toThrow(PlatformError);
  }
});

test('sends data keys only to members, and accepts only valid keys', async () => {
  await using ashDir = await tempDir();
  await using birchDir = await tempDir();
  const { ash, birch } = twoPeers();
  const ashKeys = new DataKeys(ashDir.path);
  const birchKeys = new DataKeys(birchDir.path);
  const current = birchKeys.create();
  let state: 'member' | 'removed' = 'removed';
  const viewOf = (): View =>
    ({
      ...emptyFold().view,
      dataKey: current,
      members: new Map([[ash.self, { state }]]),
    }) as unknown as View;
  const stop = new AbortController();
  const parts = { chores: testChores({ closing: stop.signal }), log, view: viewOf, onFetched: () => {} };
  openKeyExchange({ ...parts, mesh: birch, keys: birchKeys });
  expect(await askPeer(ash, birch.self, dataKeysService, { stolen: [] }, { withinMs: 60_000 })).toEqual({});
  state = 'member';
  openKeyExchange({ ...parts, mesh: ash, keys: ashKeys });
  await eventually(() => ashKeys.has(current));
  stop.abort();
});

function inOldRelease(value: Uint8Array) {
  const releases = new Map([['r', { config: new Map([['KEY', { value }]]) }]]);
  return { apps: new Map([['app', { ...bareApp(), current: 'r', releases }]]) };
}

function inContainerFile(content: Uint8Array) {
  const containers = new Map([['web', { files: new Map([['/a', { content }]]) }]]);
  return { apps: new Map([['app', { ...bareApp(), containers }]]) };
}

function inBackup(passphrase: Uint8Array) {
  return { backups: { schedules: new Map(), runs: [{ file: { passphrase } }] } };
}

test.each([
  ['an old release', inOldRelease],
  ['a container file', inContainerFile],
  ['a backup', inBackup],
])('fetches a key that only %s needs after both sides of a partition rotated it', async (_, viewWith) => {
  await using ashDir = await tempDir();
  await using birchDir = await tempDir();
  const { ash, birch } = twoPeers();
  const ashKeys = new DataKeys(ashDir.path);
  const birchKeys = new DataKeys(birchDir.path);
  const other = birchKeys.create();
  const value = birchKeys.seal(other, 'app' as never, 'KEY', 'kept');
  const current = ashKeys.create();
  const members = new Map([[ash.self, { state: 'member' }]]);
  const view = { ...emptyFold().view, ...viewWith(value), dataKey: current, members } as unknown as View;
  const stop = new AbortController();
  const parts = { chores: testChores({ closing: stop.signal }), log, view: () => view, onFetched: () => {} };
  openKeyExchange({ ...parts, mesh: birch, keys: birchKeys });
  openKeyExchange({ ...parts, mesh: ash, keys: ashKeys });
  await eventually(() => ashKeys.has(other));
  expect(ashKeys.open('app' as never, 'KEY', value)).toBe('kept');
  stop.abort();
});
