// @module-tag python
// @module-tag zstd
/* One agent of the previous release (birch) and two current ones use each other's peer services. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { eventually } from '../helpers/eventually.ts';
import { answers, deploy, formationMet, writeApp } from './apps.ts';
import { Cluster, inviteOf, WAIT_MS } from './cluster.ts';
import { unpackAgent } from './old-agents.ts';
import type { Peer } from './peer.ts';
import { OLDEST_FORMAT } from '../../src/ledger/format.ts';

const APP = 'mixed';
const cluster = new Cluster(3);
const [ash, birch, cedar] = [cluster.peer('ash'), cluster.peer('birch'), cluster.peer('cedar')];
const kith = (peer: Peer, command: string, ...args: string[]) => peer.kith([command, '-a', APP, ...args]);

beforeAll(async () => {
  const old = await unpackAgent(OLDEST_FORMAT, join(cluster.dir, 'old'));
  await birch.start({ program: join(old, 'cli', 'kith') });
  await ash.start({ args: ['--join', await inviteOf(birch)] });
  await cedar.start({ args: ['--join', await inviteOf(ash)] });
  await cluster.allAlive();
  await deploy(ash, APP, writeApp(join(cluster.dir, APP)));
  // The volume decides which peer runs the web dyno and its one-offs.
  await kith(ash, 'volumes:create', 'data');
  await kith(ash, 'volumes:mount', 'data', 'web:/app/data');
});
afterEach(({ task }) => {
  if (task.result?.state === 'fail') cluster.reportFailure(task.name);
});
afterAll(() => cluster[Symbol.dispose]());

test.for([
  { what: 'a current agent calls an old one', client: cedar, server: birch, notes: 'birch\n' },
  {
    what: 'an old agent calls a current one',
    client: birch,
    server: cedar,
    notes: 'birch\ncedar\n',
  },
])('$what', async ({ client, server, notes }) => {
  await kith(client, 'volumes:move', 'data', server.name);
  await formationMet(client, APP, 1, ([dyno]) => dyno?.peer.name === server.name);
  await answers(client, APP, /^one web\.1/, `/at-${server.name}`);
  await eventually(
    async () => (await kith(client, 'logs', '--source', 'app')).includes(`GET /at-${server.name}`),
    { withinMs: WAIT_MS },
  );

  await kith(client, 'ps:exec', '-d', 'web.1', `echo ${server.name} >> data/notes`);
  const copy = join(cluster.dir, `notes-${server.name}`);
  await kith(client, 'ps:copy', 'data/notes', '-d', 'web.1', '-o', copy);
  expect(readFileSync(copy, 'utf8')).toBe(notes);
  const missing = await client.tryKith(['ps:copy', 'nothing', '-a', APP, '-d', 'web.1', '-o', `${copy}.2`]);
  expect(missing.stderr).toContain('Cannot copy "nothing"');

  expect(await kith(client, 'run', '--type', 'web', 'cat', 'data/notes')).toContain(notes);
});

test('doctor names the old agent', async () => {
  await eventually(async () => (await ash.tryKith(['doctor'])).stdout.includes('"birch" runs'), {
    withinMs: WAIT_MS,
  });
});
