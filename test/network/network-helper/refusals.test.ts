import { statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { NetworkHelper } from '../../../agent/network/lib/network-helper/client.ts';
import { REQUESTS, type RequestName } from '../../../agent/network/lib/network-helper/requests.ts';
import { listenPrivately } from '../../../agent/lib/processes/listen-privately.ts';
import { HelperServer } from '../../../agent/network/network-helper/server.ts';
import { PORT_NUMBER_MIN } from '../../../src/ledger/internal-ports/port-types.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const address = '192.0.2.1';
const range = { protocol: 'tcp', first: 80, count: 2, address };
const forward = { ...range, to: address, toFirst: 80, from: '192.0.2.0/24' };
const shortcut = { address, port: PORT_NUMBER_MIN, to: address, toPort: 80, isOpen: true };
const RULES = { forwards: [forward], openings: [range], shortcuts: [shortcut] };

test.for<[RequestName, object]>([
  ['reaches', { address }],
  ['isAnswered', { address }],
  ['announce', { address }],
  ['hold', { addresses: [{ address, formerHolder: [address] }], routerPort: 80 }],
  ['standbys', { address, standbys: [{ host: address, port: 80 }] }],
  ['forward', RULES],
])('no value of the request "%s" can add words to a command', ([name, body]) => {
  const json = JSON.stringify(body);
  const changed = [...json.matchAll(/"[^"]*":|"([^"]*)"|(\d+)/g)]
    .filter(([token]) => !token.endsWith(':'))
    .map(
      ({ 0: token, 1: text, index }) =>
        `${json.slice(0, index)}"${text ?? token} more"${json.slice(index + token.length)}`,
    );
  expect([json, ...changed].filter((each) => REQUESTS[name].safeParse(JSON.parse(each)).success)).toEqual([
    json,
  ]);
});

test.for([
  { forwards: [{ ...forward, first: 65_535 }] },
  { forwards: [{ ...forward, toFirst: 65_535 }] },
  { forwards: [{ ...forward, to: '2001:db8::1' }] },
  { openings: [{ ...range, first: 65_535 }] },
  { shortcuts: [{ ...shortcut, port: 22 }] },
])('refuses the rules %j', (change) => {
  expect(REQUESTS.forward.safeParse({ ...RULES, ...change }).success).toBe(false);
});

test('only its owner can open the socket, and no unchecked request reaches a handler', async () => {
  await using dir = await tempDir();
  const path = join(dir.path, 'helper.sock');
  await using listener = new HelperServer({} as never).listener;
  await listenPrivately(listener, path);
  using helper = new NetworkHelper(dir.path, path);
  expect(statSync(path).mode & 0o077).toBe(0);
  await expect(helper.ask('announce', { address: 'more' })).rejects.toThrow('Invalid request');
  await expect(helper.ask('toString' as 'held', {})).rejects.toMatchObject({ problem: 'old-helper' });
});
