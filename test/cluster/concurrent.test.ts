import { expect, test } from 'vitest';
import { ERROR_CODES } from '../../src/errors.ts';
import { useSharedCluster } from './shared-cluster.ts';
import type { Peer } from './peer.ts';

/** These tests send conflicting requests to all peers at once. One wins, the others get an error, and all converge. */
const cluster = useSharedCluster();
const LONG = { timeout: 480_000 };

type Answered = { readonly status: number; readonly body: unknown };

async function ask(peer: Peer, method: string, path: string, body?: object): Promise<Answered> {
  const response = await fetch(`${peer.api}${path}`, {
    method,
    headers: {
      authorization: `Bearer ${peer.token}`,
      'content-type': 'application/json',
      connection: 'close',
    },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  return { status: response.status, body: await response.json() };
}

/**
 * Sends a request to all peers at once. All must be seen as alive, because peers do not consult a peer that is down.
 */
async function race(
  method: string,
  path: string,
  body: (peer: Peer) => object,
): Promise<readonly Answered[]> {
  await cluster.allAlive();
  return Promise.all(cluster.peers.map((peer) => ask(peer, method, path, body(peer))));
}

/** Checks that all peers return the same body for `path`, and returns that body. */
async function agreed(path: string): Promise<readonly Readonly<Record<string, unknown>>[]> {
  // URLs contain the address of the responding peer.
  const shownBy = async (peer: Peer): Promise<string> =>
    JSON.stringify((await ask(peer, 'GET', path)).body)
      .replaceAll(new URL(peer.api).host, 'PEER')
      .replaceAll(new URL(peer.agent.ready.http).port, 'HTTP');
  const shown = (): Promise<readonly string[]> => Promise.all(cluster.peers.map(shownBy));
  expect(new Set(await shown()).size).toBe(1);
  return JSON.parse((await shown())[0] ?? '') as readonly Readonly<Record<string, unknown>>[];
}

async function appAt(name: string): Promise<void> {
  const [first] = cluster.peers;
  if (first === undefined) throw new Error('No peers');
  await ask(first, 'POST', '/apps', { name });
}

const statuses = (answers: readonly Answered[]): readonly number[] =>
  answers.map(({ status }) => status).toSorted((a, b) => a - b);

test('only one concurrent request gets a name, for every kind of resource', LONG, async () => {
  await appAt('desk');
  const hostname = 'desk.example.com';
  for (const [path, body, refusal = 'invalid_params'] of [
    ['/apps', { name: 'wanted-by-all' }],
    ['/pipelines', { name: 'wanted-by-all' }],
    ['/apps/desk/domains', { hostname }],
    ['/apps/desk/log-drains', { url: 'syslog://127.0.0.1:9' }],
    ['/kith/apps/desk/volumes', { name: 'wanted-by-all' }, 'conflict'],
  ] as const) {
    const answers = await race('POST', path, () => body);
    const { status } = ERROR_CODES[refusal];
    expect([path, ...statuses(answers)]).toEqual([path, 201, status, status]);
    const refused = answers.filter((each) => each.status !== 201);
    for (const each of refused) expect(each.body).toMatchObject({ id: refusal });
    const all = await agreed(path);
    expect(all.filter((each) => Object.values(body).includes(each['name'] as never))).toHaveLength(
      'name' in body ? 1 : 0,
    );
  }
  expect((await agreed('/apps/desk/domains')).filter((each) => each['hostname'] === hostname)).toHaveLength(
    1,
  );
});

test('keeps concurrent config changes from all peers, each in a separate release', LONG, async () => {
  await appAt('ledger');
  const answers = await race('PATCH', '/apps/ledger/config-vars', ({ name }) => ({
    [name.toUpperCase()]: 'set',
  }));
  expect(statuses(answers)).toEqual([200, 200, 200]);
  expect(await agreed('/apps/ledger/config-vars')).toEqual(
    Object.fromEntries(cluster.peers.map(({ name }) => [name.toUpperCase(), 'set'])),
  );
  const versions = (await agreed('/apps/ledger/releases')).map(({ version }) => version);
  expect(versions).toEqual([1, 2, 3, 4, 5]);
});

test('an app destroyed during concurrent changes disappears from all peers', LONG, async () => {
  await appAt('doomed');
  const [first, ...others] = cluster.peers;
  if (first === undefined) throw new Error('No peers');
  const changes = others.flatMap((peer) => [
    ask(peer, 'PATCH', '/apps/doomed/config-vars', { A: peer.name }),
    ask(peer, 'POST', '/apps/doomed/domains', { hostname: `${peer.name}.example.net` }),
  ]);
  const answers = await Promise.all([ask(first, 'DELETE', '/apps/doomed'), ...changes]);
  expect(answers[0]?.status).toBe(200);
  for (const { status, body } of answers) {
    expect([200, 201, 404]).toContain(status);
    if (status === 404) expect(body).toMatchObject({ id: 'not_found', resource: 'app' });
  }
  for (const peer of cluster.peers) {
    expect((await ask(peer, 'GET', '/apps/doomed')).status).toBe(404);
  }
});
