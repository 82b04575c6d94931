/* A name can change its address after it was saved, so each connection checks the rules again. */
import { expect, test } from 'vitest';
import { bucketOf } from '../../../agent/data/backups/open-storage.ts';
import { callHook } from '../../../agent/network/certificates/dns-hook.ts';
import { AgentImages } from '../../../agent/deploys/images/images.ts';
import { Courier } from '../../../agent/monitoring/notifications/courier.ts';
import { askUrl } from '../../../agent/network/router/gate/ask-url.ts';
import { dial } from '../../../outside/dial.ts';
import { send } from '../../../outside/send.ts';
import { registriesOf } from '../../../src/api/deploys/image.ts';
import { allowedAddresses } from '../../../src/lib/outside/url-rules.ts';
import { MemoryNetwork } from '../../helpers/memory-mesh.ts';
import { rawDyno } from '../../network/router/helpers/dynos.ts';

const { signal } = new AbortController();
const NONE = { allowed: [] };

/** A peer that allows no private network, and whose every sealed value is `url`. */
function partsFor(url: string): never {
  const view = { allowedNetworks: [], members: new Map(), channels: new Map([['a', { url }]]) };
  return {
    localPeer: { self: 'attic', view: () => view, open: () => url },
    mesh: new MemoryNetwork().add('attic'),
  } as never;
}

const notify = (url: string) =>
  new Courier(partsFor(url)).send('attic' as never, 'a', {
    id: 'a',
    event: 'test',
    title: '',
    text: '',
    isProblem: false,
  });

test.for<[string, (url: URL) => Promise<unknown>]>([
  ['a plain connection', ({ hostname, port }) => dial(hostname, Number(port), NONE, signal)],
  ['a webhook', ({ href }) => notify(href)],
  ['an email', ({ host }) => notify(`smtp://${host}?from=a@example.com&to=b@example.com`)],
  [
    'the DNS hook',
    ({ href }) =>
      callHook(partsFor(href), { url: href } as never, { action: 'present', fqdn: 'a', value: 'b' }, signal),
  ],
  [
    'a registry',
    ({ host }) =>
      new AgentImages(partsFor('')).probe({ host, login: null, ca: null, isPlainHttp: true }, signal),
  ],
  ['a bucket', (url) => send(url, { rules: bucketOf(partsFor(''), {} as never, signal).rules, signal })],
  ['an auth server', (url) => askUrl(url, [], { headers: [], client: {} as never, signal, bytesMax: 1 })],
])('%s does not reach this host unless an admin allows it', async ([, connect]) => {
  let connections = 0;
  await using server = await rawDyno((socket) => {
    connections += 1;
    socket.destroy();
  });
  expect(await connect(new URL(`http://127.0.0.1:${server.port}/a`)).catch(String)).toContain(
    'belongs to this host',
  );
  expect(connections).toBe(0);
});

test("of a name's addresses, only public and allowed ones are used, but none of this host", () => {
  const found = ['10.0.0.1', '10.1.0.1', '127.0.0.1', 'fe80::1', '11.0.0.1', '11.0.0.2'];
  expect(
    allowedAddresses({ host: 'a', port: 80 }, found, { allowed: ['10.1.0.0/16'] }, ['11.0.0.1/32']),
  ).toEqual(['10.1.0.1', '11.0.0.2']);
});

test("a user gets no other user's login for a registry", () => {
  const registries = [{ owner: 'ann' }, { owner: 'bob' }, { owner: null }];
  expect(registriesOf({ registries } as never, 'bob')).toEqual(registries.slice(1));
});
